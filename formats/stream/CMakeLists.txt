warren_library(
  NAME stream
  SOURCES chunk.cc chunk_builder.cc entry.cc filter.cc max_age.cc offset_spec.cc
  DEPS warren::amqp warren::base ZLIB::ZLIB)

warren_test(
  NAME stream_tests
  SOURCES chunk_test.cc entry_test.cc filter_test.cc max_age_test.cc offset_spec_test.cc
  DEPS warren::stream warren::test_support)
