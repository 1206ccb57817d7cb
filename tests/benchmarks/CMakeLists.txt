add_python_test(system.bench_imports imports_test.py run -)

# Programs of this folder.
add_executable(wal_bench wal_bench.c)
target_include_directories(wal_bench PRIVATE $<TARGET_PROPERTY:consensus,ROOM_FOLDERS>)
target_link_libraries(wal_bench PRIVATE consensus room_flags PkgConfig::RAFT PkgConfig::UV)
add_executable(store_bench store_bench.c)
target_link_libraries(store_bench PRIVATE store room_flags)

add_executable(consensus_bench consensus_bench.c)
target_link_libraries(consensus_bench PRIVATE consensus test_support room_flags PkgConfig::UV)

add_executable(export_bench export_bench.c)
target_link_libraries(export_bench PRIVATE cloud_world room_flags)
add_executable(rpc_load rpc_load.c load_request.c)
target_link_libraries(rpc_load PRIVATE client room_flags PkgConfig::UV)
add_executable(fsync_bench fsync_bench.c)
target_link_libraries(fsync_bench PRIVATE room_flags)
add_executable(failover_probe failover_probe.c load_request.c)
target_link_libraries(failover_probe PRIVATE client room_flags PkgConfig::UV)

# Beside SQLite, where that is there (deploy/packages bench).
pkg_check_modules(SQLITE IMPORTED_TARGET sqlite3)
if(SQLITE_FOUND)
    add_executable(search_bench search_bench.c sqlite_rival.c)
    target_link_libraries(search_bench PRIVATE store room_flags PkgConfig::SQLITE Threads::Threads)
endif()
