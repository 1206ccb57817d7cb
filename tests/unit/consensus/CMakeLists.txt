# Programs of this folder.
set(sim_disk ${PROJECT_SOURCE_DIR}/tests/unit/support/sim_disk.c)
add_unit_test(consensus wal_test run ci
    SOURCES wal_harness.c
    NEEDS PkgConfig::RAFT PkgConfig::UV Threads::Threads)
add_unit_test(consensus wal_crash_test run ci
    SOURCES wal_harness.c ${sim_disk}
    NEEDS PkgConfig::RAFT PkgConfig::UV Threads::Threads)
add_unit_test(consensus wal_damage_test - ci
    SOURCES wal_harness.c ${sim_disk}
    NEEDS PkgConfig::RAFT PkgConfig::UV Threads::Threads)
add_unit_test(consensus wal_forged_test run ci
    SOURCES wal_harness.c
    NEEDS PkgConfig::RAFT PkgConfig::UV Threads::Threads)
add_unit_test(consensus raft_wire_test run ci NEEDS PkgConfig::RAFT)
add_unit_test(consensus peer_test - ci SOURCES peer_harness.c NEEDS PkgConfig::RAFT PkgConfig::UV)
add_unit_test(consensus node_test - ci
    SOURCES cluster.c toy_pieces.c
    NEEDS PkgConfig::RAFT PkgConfig::UV Threads::Threads)
add_unit_test(consensus handover_test run ci
    SOURCES cluster.c toy_pieces.c
    NEEDS PkgConfig::RAFT PkgConfig::UV Threads::Threads)
add_unit_test(consensus peer_image_test - ci
    SOURCES peer_harness.c toy_pieces.c
    NEEDS PkgConfig::RAFT PkgConfig::UV Threads::Threads)
add_unit_test(consensus batch_test run ci)
add_unit_test(consensus batch_compression_test run ci)
add_unit_test(consensus guard_test run ci NEEDS PkgConfig::RAFT)
add_unit_test(consensus guard_rules_test run ci NEEDS PkgConfig::RAFT)
add_unit_test(consensus node_torture_test - all COST 30
    SOURCES cluster.c toy_pieces.c
    NEEDS PkgConfig::RAFT PkgConfig::UV Threads::Threads)
add_unit_test(consensus hearing_test run ci)
