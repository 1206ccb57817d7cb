# Programs of this folder.

add_executable(muster-sim
    sim_check.c
    sim_machine.c
    sim_io.c
    sim_mutant.c
    sim_node.c
    sim_power.c
    sim_roles.c
    sim_rot.c
    sim_stops.c
    sim_trouble.c
    ${PROJECT_SOURCE_DIR}/tests/unit/support/sim_disk.c
    sim_run.c
    sim_world.c
    history.c
    muster_sim.c
    whole_analyst.c
    whole_case_check.c
    whole_casebook.c
    whole_check.c
    whole_device.c
    whole_feed.c
    whole_http.c
    whole_join.c
    whole_key.c
    whole_key_check.c
    whole_lone.c
    whole_mail.c
    whole_node.c
    whole_operator.c
    whole_reads.c
    whole_register.c
    whole_response.c
    whole_start.c
    whole_vendor.c
    ${PROJECT_SOURCE_DIR}/tests/unit/store/store_fixture.c
    ${PROJECT_SOURCE_DIR}/tests/unit/store/store_script.c)
target_include_directories(muster-sim PRIVATE
    $<TARGET_PROPERTY:consensus,ROOM_FOLDERS> $<TARGET_PROPERTY:server,ROOM_FOLDERS>
    $<TARGET_PROPERTY:store,ROOM_FOLDERS>
    ${PROJECT_SOURCE_DIR}/tests/unit/store)
target_link_libraries(muster-sim PRIVATE server consensus store test_support room_flags
    PkgConfig::RAFT PkgConfig::UV PkgConfig::CURL PkgConfig::JANSSON OpenSSL::Crypto)

add_executable(history_test history_test.c history.c)
target_link_libraries(history_test PRIVATE test_support room_flags)
add_test(NAME sim.history_test COMMAND history_test)

# Where a mutant of sim_mutant.c stands before what it mutates.
foreach(name crc32c wal_record_decode wal_stage wal_set_term wal_set_vote wal_failure log_io_has_room
        store_verify key_is_present key_was_exposed)
    target_link_options(muster-sim PRIVATE LINKER:--wrap=${name})
endforeach()

# What is random in the product is drawn by the seed.
foreach(name random_bytes node_id_of_certificate key_wrap key_unwrap)
    target_link_options(muster-sim PRIVATE LINKER:--wrap=${name})
endforeach()

# A few seeds of everything, for the sanitizers.
add_test(NAME sim.few COMMAND muster-sim --rot --members --seeds 1..2 --nodes 5)
add_test(NAME sim.few_whole COMMAND muster-sim --whole --roles --seeds 1..2 --nodes 5)
set_tests_properties(sim.few sim.few_whole PROPERTIES TIMEOUT 600 COST 60)

# Over the real store.
add_test(NAME sim.guarded COMMAND muster-sim --seeds 1..50 --nodes 3)
add_test(NAME sim.guarded_five COMMAND muster-sim --seeds 1..25 --nodes 5)
add_test(NAME sim.guarded_members COMMAND muster-sim --seeds 1..25 --nodes 5 --members)

# Many more seeds over a digest.
add_test(NAME sim.digest COMMAND muster-sim --machine digest --seeds 1..100 --nodes 3)
add_test(NAME sim.digest_members COMMAND muster-sim --machine digest --members --seeds 1..100)

# Bits rot in every seed, and who is hit is replaced while others come and go.
add_test(NAME sim.rot COMMAND muster-sim --machine digest --rot --members --seeds 1..100 --nodes 5)
add_test(NAME sim.rot_store COMMAND muster-sim --rot --members --seeds 1..15 --nodes 5)

# The members change as the membership worker decides.
add_test(NAME sim.roles COMMAND muster-sim --machine digest --roles --seeds 1..60 --nodes 9)
add_test(NAME sim.roles_five COMMAND muster-sim --machine digest --roles --seeds 1..60 --nodes 5)
add_test(NAME sim.roles_fifty COMMAND muster-sim --machine digest --roles --seeds 1..30 --nodes 50)
set(sim_tests sim.roles sim.roles_five sim.roles_fifty sim.guarded sim.guarded_five sim.guarded_members sim.digest sim.digest_members
    sim.rot sim.rot_store)

# Whole nodes: workers, keys, cloud, operators and feeds as well.
add_test(NAME sim.whole COMMAND muster-sim --whole --seeds 1..30 --nodes 3)
add_test(NAME sim.whole_five COMMAND muster-sim --whole --seeds 1..8 --nodes 5)
add_test(NAME sim.whole_threats COMMAND muster-sim --whole --threats --seeds 1..2)
add_test(NAME sim.whole_roles COMMAND muster-sim --whole --roles --seeds 1..6 --nodes 5)
add_test(NAME sim.cases COMMAND muster-sim --cases --seeds 1..10 --nodes 3)
list(APPEND sim_tests sim.whole sim.whole_five sim.whole_threats sim.whole_roles sim.cases)

# The checkers must be able to fail: bare libraft loses agreement within these seeds, and what the
# soak itself does wrong with the store is noticed. To save time, some begin at a seed that is known to show it.
function(add_control name finding)
    add_test(NAME sim.${name}
        COMMAND muster-sim --seeds 1..300 --nodes 3 --data-only --stop-at-first ${ARGN})
    set_tests_properties(sim.${name} PROPERTIES PASS_REGULAR_EXPRESSION "seed [0-9]+: ${finding}"
        TIMEOUT 600 LABELS released)
endfunction()
add_control(unguarded_diverges diverged --members --guard off)
add_control(sees_unsynced_snapshot "lost: node .: its store is at" --sabotage snapshot
    --seeds 14..300)
add_control(sees_other_replica "diverged: node . (at [0-9]+: another state|answers proposal)"
    --sabotage replica)
add_control(sees_lost_record "lost: record [0-9]+ was acknowledged" --sabotage record)
add_control(sees_early_act "rule: early act" --whole --sabotage barrier)
add_control(sees_second_exporter "rule: two exporters" --whole --sabotage exporters --seeds 3..300)
add_control(sees_registered_joiner "rule: registered joiner" --whole --sabotage admit)
add_control(sees_secret "rule: secret told" --whole --sabotage secret)
add_control(sees_wrong_answer "(rule: register-.*cannot be explained|lost: record)" --whole --sabotage answer)
add_control(sees_other_body "rule: two bodies" --whole --sabotage body --seeds 24..300)
add_control(sees_lost_part "lost: message [0-9]+ lacks" --whole --sabotage duplicate)
add_control(sees_unmerged_part "rule: not merged" --whole --sabotage in-flight)
add_control(sees_missing_verdict "lost: message [0-9]+ lacks a verdict" --whole --sabotage watch)
add_control(sees_second_registration "rule: two devices" --whole --sabotage register --seeds 6..300)
add_control(sees_too_many_voters "rule: wrong voters: [0-9]+ voters, and" --machine digest --roles --nodes 9
    --sabotage voters)
add_control(sees_too_many_voters_of_state "rule: wrong voters: [0-9]+ voters, and" --whole --roles --nodes 5
    --sabotage voters --seeds 4..300)
add_control(sees_leaver "rule: wrong voters: [0-9]+ of [0-9]+ vote" --machine digest --roles --nodes 9
    --sabotage leavers)
add_control(sees_haste "rule: no write is accepted, though 4 of 5" --machine digest --roles --nodes 5
    --sabotage haste)
add_control(sees_haste_of_whole_nodes "rule: no write is accepted, though 4 of 5" --whole --roles --nodes 5
    --sabotage haste --seeds 40..300)
add_control(sees_unkept_key "rule: wrong key: all is sealed by a key that a member does not keep" --whole
    --sabotage keep)
add_control(sees_stale_key "rule: wrong key: a secret is sealed by another key" --whole --mutant stale-key
    --seeds 9..300)
add_control(sees_exposed_key "rule: wrong key: who was removed can open" --whole --mutant exposed-key
    --seeds 8..300)
add_control(sees_stale_read "rule: register-.: .*cannot be explained" --whole --sabotage read
    --seeds 34..300)
add_control(sees_second_casebook "rule: two casebooks" --cases --sabotage lookup --seeds 2..300)
add_control(sees_overwritten_case "lost: case [0-9]+ is wrong here" --cases --sabotage overwrite)
add_control(sees_late_write "(rule: written twice|lost: case)" --cases --sabotage doubt)
add_control(sees_casebook_left "lost: case [0-9]+ is wrong in the cloud" --cases --sabotage delete --seeds 3..300)
add_control(sees_repeated_action "rule: action [0-9]+ is carried out twice" --cases --sabotage repeat)
add_control(sees_misreported_action "rule: action [0-9]+ is misreported" --cases --sabotage outcome)

# Each invariant of the log, and of what stands on it, is worth something: without it these seeds
# come out wrong (docs/developers/testing.md).
function(add_mutant name)
    add_test(NAME sim.mutant_${name}
        COMMAND muster-sim --seeds 1..400 --mutant ${name} --stop-at-first ${ARGN})
    set_tests_properties(sim.mutant_${name} PROPERTIES
        PASS_REGULAR_EXPRESSION "seed [0-9]+: (lost|diverged|crashed|unsettled)" TIMEOUT 600 LABELS released)
endfunction()
foreach(name sync late-sync directory rewrite checksum tail term vote poison room commit)
    add_mutant(${name} --machine digest)
endforeach()
add_mutant(close --machine digest --seeds 551..2000)
add_mutant(index)
add_mutant(store-sync)
add_mutant(image-sync --seeds 21..400)
add_mutant(verify --rot --seeds 21..400)

# A batch of each setting; the same seeds each time.
add_test(NAME sim.soak
    COMMAND ${PROJECT_SOURCE_DIR}/tests/soak --minutes 0 --jobs 15 --from 1
            --simulation $<TARGET_FILE:muster-sim>)
add_test(NAME sim.soak_can_fail
    COMMAND ${PROJECT_SOURCE_DIR}/tests/soak --minutes 0 --jobs 1 --from 1
            --simulation $<TARGET_FILE:muster-sim> -- --guard off)
set_tests_properties(sim.soak_can_fail PROPERTIES
    PASS_REGULAR_EXPRESSION "--guard off --trace [0-9]+.*[1-9][0-9]* seeds came out wrong")
set_tests_properties(${sim_tests} sim.soak sim.soak_can_fail PROPERTIES TIMEOUT 600 LABELS released)
set_tests_properties(sim.whole sim.whole_five sim.soak PROPERTIES COST 20)
