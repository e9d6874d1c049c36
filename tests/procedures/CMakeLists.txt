warren_test(
  NAME procedure_tests
  COST 100
  SOURCES evacuation_test.cc promotion_test.cc redrive_test.cc restore_test.cc saved_queue.cc test_site.cc
  DEPS warren::backup warren::management_testing warren::operations warren::test_support)
