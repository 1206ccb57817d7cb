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
    sim_transfer.c
    sim_trouble.c
    ${PROJECT_SOURCE_DIR}/tests/unit/support/sim_disk.c
    sim_run.c
    sim_world.c
    history.c
    muster_sim.c
    whole_alert.c
    whole_analyst.c
    whole_case_check.c
    whole_casebook.c
    whole_check.c
    whole_deletion.c
    whole_feed.c
    whole_http.c
    whole_join.c
    whole_key.c
    whole_key_check.c
    whole_lone.c
    whole_mail.c
    whole_module.c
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

add_test_program(history_test run history.c)
target_link_libraries(history_test PRIVATE test_support room_flags)
add_check(sim.history_test run ci COMMAND history_test)

# Where a mutant of sim_mutant.c stands before what it mutates.
foreach(name crc32c wal_record_decode wal_stage wal_set_term wal_set_vote wal_failure log_io_has_room
        store_verify key_is_present key_was_exposed precondition_records_put precondition_mailbox_take)
    target_link_options(muster-sim PRIVATE LINKER:--wrap=${name})
endforeach()

# What is random in the product is drawn by the seed.
foreach(name random_bytes node_id_of_certificate key_wrap key_unwrap)
    target_link_options(muster-sim PRIVATE LINKER:--wrap=${name})
endforeach()

# A few seeds of everything, for the sanitizers.
add_check(sim.few - ci COST 60 COMMAND muster-sim --rot --members --seeds 1..2 --nodes 5)
add_check(sim.few_whole - ci COST 60 COMMAND muster-sim --whole --roles --seeds 1..2 --nodes 5)

# tests/run plays the first third of a setting's seeds, and CI the rest. Options of muster-sim follow.
function(add_simulation name seeds)
    math(EXPR third "(${seeds} + 2) / 3")
    math(EXPR next "${third} + 1")
    add_check(sim.${name} run - COST 10 COMMAND muster-sim --seeds 1..${third} ${ARGN})
    add_check(sim.${name}.more ci - COST 20 COMMAND muster-sim --seeds ${next}..${seeds} ${ARGN})
endfunction()

# Over the real store.
add_simulation(guarded 50 --nodes 3)
add_simulation(guarded_five 25 --nodes 5)
add_simulation(guarded_members 25 --nodes 5 --members)

# Many more seeds over a digest.
add_simulation(digest 100 --machine digest --nodes 3)
add_simulation(digest_members 100 --machine digest --members)

# Bits rot in every seed, and who is hit is replaced while others come and go.
add_simulation(rot 100 --machine digest --rot --members --nodes 5)
add_simulation(rot_store 15 --rot --members --nodes 5)

# The members change as the membership worker decides.
add_simulation(roles 60 --machine digest --roles --nodes 9)
add_simulation(roles_five 60 --machine digest --roles --nodes 5)
add_simulation(roles_fifty 30 --machine digest --roles --nodes 50)

# Whole nodes: workers, keys, cloud, operators and feeds as well.
add_simulation(whole 30 --whole --nodes 3)
add_simulation(whole_five 8 --whole --nodes 5)
add_simulation(whole_threats 2 --whole --threats)
add_simulation(whole_deletes 4 --deletes --nodes 3)
add_simulation(whole_roles 6 --whole --roles --nodes 5)
add_simulation(cases 10 --cases --nodes 3)

# The checkers must be able to fail: bare libraft loses agreement within these seeds, and what the
# soak itself does wrong with the store is noticed. To save time, some begin at a seed that is known to show it.
function(add_control name finding)
    add_check(sim.${name} ci - FINDS "seed [0-9]+: ${finding}"
        COMMAND muster-sim --seeds 1..300 --nodes 3 --data-only --stop-at-first ${ARGN})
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
add_control(sees_other_body "rule: two bodies" --whole --sabotage body --seeds 48..300)
add_control(sees_lost_part "lost: message [0-9]+ lacks" --whole --sabotage duplicate)
add_control(sees_unmerged_part "rule: not merged" --whole --sabotage in-flight)
add_control(sees_missing_verdict "lost: message [0-9]+ lacks a verdict" --whole --sabotage watch)
add_control(sees_second_registration "rule: two modules" --whole --sabotage register)
add_control(sees_too_many_voters "rule: wrong voters: [0-9]+ voters, and" --machine digest --roles --nodes 9
    --sabotage voters --seeds 2..300)
add_control(sees_too_many_voters_of_state "rule: wrong voters: [0-9]+ voters, and" --whole --roles --nodes 5
    --sabotage voters --seeds 4..300)
add_control(sees_leaver "rule: wrong voters: [0-9]+ of [0-9]+ vote" --machine digest --roles --nodes 9
    --sabotage leavers)
add_control(sees_haste "rule: no write is accepted, though 4 of 5" --machine digest --roles --nodes 5
    --sabotage haste)
add_control(sees_haste_of_whole_nodes "rule: no write is accepted, though 4 of 5" --whole --roles --nodes 5
    --sabotage haste --seeds 108..400)
add_control(sees_unkept_key "rule: wrong key: all is sealed by a key that a member does not keep" --whole
    --sabotage keep)
add_control(sees_stale_key "rule: wrong key: a secret is sealed by another key" --whole --mutant stale-key
    --seeds 9..300)
add_control(sees_exposed_key "rule: wrong key: who was removed can open" --whole --mutant exposed-key
    --seeds 8..300)
add_control(sees_returning_message "rule: stale read: message [0-9]+ is back" --deletes --mutant sources)
add_control(sees_alert_beside_case "rule: stale read: an alert opens" --deletes --mutant audit-seen)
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
    add_check(sim.mutant_${name} ci - FINDS "seed [0-9]+: (lost|diverged|crashed|unsettled)"
        COMMAND muster-sim --seeds 1..400 --mutant ${name} --stop-at-first ${ARGN})
endfunction()
foreach(name sync late-sync directory rewrite checksum tail term vote poison room commit)
    add_mutant(${name} --machine digest)
endforeach()
add_mutant(close --machine digest --seeds 551..2000)
add_mutant(index)
add_mutant(store-sync)
add_mutant(image-sync --seeds 21..400)
add_mutant(verify --rot --seeds 21..400)

set(soak ${PROJECT_SOURCE_DIR}/tests/soak --simulation $<TARGET_FILE:muster-sim>)
# A batch of each setting; the same seeds each time.
add_check(sim.soak all - COST 60 SLOTS 16 COMMAND ${soak} --minutes 0 --jobs 17 --from 1)
add_check(sim.soak_can_fail ci - FINDS "--guard off --trace [0-9]+.*[1-9][0-9]* seeds came out wrong"
    COMMAND ${soak} --minutes 0 --jobs 1 --from 1 -- --guard off)
add_check(explore.simulation all - COST 300 SLOTS 16 COMMAND ${soak} --minutes 5)
