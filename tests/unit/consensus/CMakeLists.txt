# Programs of this folder.
set(sim_disk ${PROJECT_SOURCE_DIR}/tests/unit/support/sim_disk.c)
add_unit_test(consensus wal_test
    SOURCES wal_harness.c
    NEEDS PkgConfig::RAFT PkgConfig::UV Threads::Threads)
add_unit_test(consensus wal_crash_test
    SOURCES wal_harness.c ${sim_disk}
    NEEDS PkgConfig::RAFT PkgConfig::UV Threads::Threads)
add_unit_test(consensus wal_damage_test
    SOURCES wal_harness.c ${sim_disk}
    NEEDS PkgConfig::RAFT PkgConfig::UV Threads::Threads)
add_unit_test(consensus wal_forged_test
    SOURCES wal_harness.c
    NEEDS PkgConfig::RAFT PkgConfig::UV Threads::Threads)
add_unit_test(consensus raft_wire_test NEEDS PkgConfig::RAFT)
add_unit_test(consensus peer_test SOURCES peer_harness.c NEEDS PkgConfig::RAFT PkgConfig::UV)
add_unit_test(consensus node_test
    SOURCES cluster.c
    NEEDS PkgConfig::RAFT PkgConfig::UV Threads::Threads)
add_unit_test(consensus handover_test
    SOURCES cluster.c
    NEEDS PkgConfig::RAFT PkgConfig::UV Threads::Threads)
add_unit_test(consensus peer_image_test
    SOURCES peer_harness.c
    NEEDS PkgConfig::RAFT PkgConfig::UV Threads::Threads)
add_unit_test(consensus image_spool_test NEEDS PkgConfig::UV Threads::Threads)
add_unit_test(consensus batch_test)
add_unit_test(consensus batch_compression_test)
add_unit_test(consensus guard_test NEEDS PkgConfig::RAFT)
add_unit_test(consensus guard_rules_test NEEDS PkgConfig::RAFT)
if(FAULTS)
    add_unit_test(consensus node_torture_test LONG
        SOURCES cluster.c
        NEEDS PkgConfig::RAFT PkgConfig::UV Threads::Threads)
endif()
add_unit_test(consensus hearing_test)
