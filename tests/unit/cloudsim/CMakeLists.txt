add_unit_test(cloudsim sim_scan_test run ci)
add_unit_test(cloudsim sim_import_test run ci)
add_unit_test(cloudsim sim_rules_test run ci)
add_unit_test(cloudsim sim_http_test run ci)
