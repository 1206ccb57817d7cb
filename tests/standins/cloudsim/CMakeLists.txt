# muster-cloudsim, the simulated cloud: a test program, never installed, never linked into a room.
add_library(cloudsim STATIC
    sim_cloud.c
    sim_admin.c
    sim_answer_ctia.c
    sim_answer_oauth.c
    sim_answer_sighting.c
    sim_auth.c
    sim_bundle.c
    sim_casebook.c
    sim_casebook_schema.c
    sim_conn.c
    sim_distort.c
    sim_entity.c
    sim_family.c
    sim_fault.c
    sim_http.c
    sim_instance.c
    sim_json.c
    sim_loop.c
    sim_map.c
    sim_oauth.c
    sim_pivot.c
    sim_pki.c
    sim_quota.c
    sim_record.c
    sim_relay.c
    sim_reply.c
    sim_report.c
    sim_route.c
    sim_scan.c
    sim_scope.c
    sim_sightings.c)
target_include_directories(cloudsim PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(cloudsim
    PUBLIC base OpenSSL::SSL OpenSSL::Crypto PkgConfig::JANSSON
    PRIVATE PkgConfig::CURL room_flags)

add_executable(muster-cloudsim sim_main.c)
target_link_libraries(muster-cloudsim PRIVATE cloudsim room_flags)
