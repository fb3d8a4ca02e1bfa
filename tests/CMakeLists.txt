# The test binaries and tools. schedule.cmake registers the tests with ctest.

# A whole suite in one unit takes up to 3 GB.
set(large_unit_size ${CMAKE_UNITY_BUILD_BATCH_SIZE})
if(megabytes_per_core LESS 4000)
  set(large_unit_size 16)
endif()
if(CMAKE_UNITY_BUILD_BATCH_SIZE EQUAL 0)
  set(CMAKE_UNITY_BUILD_BATCH_SIZE 16)
endif()

# The simulator, for its program and its tests.
file(GLOB sim_sources CONFIGURE_DEPENDS sim/*.cc)
list(FILTER sim_sources EXCLUDE REGEX "(_test|main)\\.cc$")
add_library(cairn_simulator OBJECT EXCLUDE_FROM_ALL ${sim_sources})
target_include_directories(cairn_simulator PUBLIC ${PROJECT_SOURCE_DIR}/tests)
target_link_libraries(cairn_simulator PUBLIC cairn_engine cairn_client)
foreach(function seed_keypair detached verify_detached)  # sim/signatures.cc
  target_link_options(cairn_simulator PUBLIC -Wl,--wrap=crypto_sign_${function})
endforeach()

# Only this library knows the path of the source tree, so that clones share all other objects in ccache.
add_library(cairn_source_tree STATIC source_tree.cc)
target_include_directories(cairn_source_tree PRIVATE ${PROJECT_SOURCE_DIR})
target_compile_definitions(cairn_source_tree PRIVATE CAIRN_SOURCE_DIR="${PROJECT_SOURCE_DIR}")

# cairn_test(FOLDER library...): one test program for a folder, such as cairn_kv_test for unit/core/kv.
# It includes the subfolders, except those that an earlier call has named.
function(cairn_test folder)
  cmake_path(GET folder FILENAME name)
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${folder}/*.cc)
  list(FILTER sources EXCLUDE REGEX "main\\.cc$")
  if(name STREQUAL "sim")
    list(FILTER sources INCLUDE REGEX "_test\\.cc$")
  endif()
  list(REMOVE_ITEM sources ${assigned_sources})
  set(assigned_sources ${assigned_sources} ${sources} PARENT_SCOPE)
  set(sources_of_${name} ${sources} PARENT_SCOPE)
  add_executable(cairn_${name}_test EXCLUDE_FROM_ALL ${sources})
  target_include_directories(cairn_${name}_test PRIVATE ${PROJECT_SOURCE_DIR}/tests)
  target_link_libraries(cairn_${name}_test PRIVATE ${ARGN} GTest::gtest GTest::gtest_main)
  set_property(GLOBAL APPEND PROPERTY test_folders ${name})
  if(NOT name MATCHES "^(sim|scenarios|crash)$")
    # The tested code is optimized. Without optimization, the tests compile in little more than half
    # the time.
    target_compile_options(cairn_${name}_test PRIVATE -O0)
  endif()
endfunction()

cairn_test(unit/base/common cairn_base)
cairn_test(unit/base/text cairn_base)
cairn_test(unit/base/system cairn_base)
cairn_test(unit/base/keys cairn_base)
cairn_test(unit/api/ops cairn_core)
cairn_test(unit/api/json cairn_core)
cairn_test(unit/api cairn_base)
cairn_test(unit/core/paxos cairn_core)
cairn_test(unit/core/chain cairn_base)
cairn_test(unit/core/kv cairn_core)
cairn_test(unit/core/access cairn_core)
cairn_test(unit/core/checkpoint cairn_core)
cairn_test(unit/core/replica cairn_core)
cairn_test(unit/core/engine cairn_engine)
cairn_test(unit/formats/backup cairn_core)
cairn_test(unit/formats/bolt cairn_core)
cairn_test(unit/config cairn_config)
cairn_test(unit/storage cairn_server)
cairn_test(unit/net/codec cairn_net)
cairn_test(unit/net cairn_ports)
cairn_test(unit/client cairn_client cairn_ports)
cairn_test(unit/node/ports cairn_ports cairn_client)
target_sources(cairn_ports_test PRIVATE unit/net/http/test_client.cc unit/net/grpc/grpc_client.cc)
cairn_test(unit/node/start cairn_server)
cairn_test(unit/node cairn_server)
cairn_test(unit/health cairn_server)
cairn_test(unit/cli/load cairn_load cairn_core)
cairn_test(unit/cli/terminal cairn_server)
cairn_test(unit/offline cairn_offline cairn_server)
cairn_test(unit/cli/render cairn_server)
cairn_test(unit/cli/server cairn_server)
cairn_test(unit/cli cairn_cli)
cairn_test(attacks cairn_server)
cairn_test(sim cairn_simulator)
set_target_properties(cairn_simulator cairn_sim_test PROPERTIES
                      UNITY_BUILD_BATCH_SIZE ${large_unit_size})

# A library that makes system calls fail. It is linked into the tests of a node's start, and
# preloaded into a node by harness/refusals.py.
add_library(cairn-refuse SHARED refusals/names.cc refusals/refuse.cc)
target_include_directories(cairn-refuse PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(cairn-refuse PRIVATE ${CMAKE_DL_LIBS})
set_target_properties(cairn-refuse PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
target_link_libraries(cairn_start_test PRIVATE cairn-refuse)

# Scenarios as text: each file of scenarios/cases is a test. CAIRN_REWRITE=1 rewrites them.
cairn_test(scenarios cairn_core cairn_source_tree)
target_sources(cairn_scenarios_test PRIVATE sim/checkpoint_maker.cc sim/describe.cc
               sim/invariants.cc sim/replay.cc sim/retention_model.cc sim/roll.cc)

# The fuzzers: scripts/fuzz.sh.
cairn_test(fuzz cairn_cli cairn_source_tree)
if(CAIRN_SANITIZE MATCHES "fuzzer")
  # Single sources of the upper libraries, which would double the build time as a whole.
  set(parsers cli/data/export_reader.cc cli/data/transaction_input.cc cli/terminal/command_line.cc)
  list(TRANSFORM parsers PREPEND ${PROJECT_SOURCE_DIR}/src/)
  add_executable(cairn-fuzz EXCLUDE_FROM_ALL fuzz/fuzz_main.cc fuzz/targets.cc fuzz/stored_targets.cc
                 fuzz/text_targets.cc ${parsers})
  target_include_directories(cairn-fuzz PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
  target_link_libraries(cairn-fuzz PRIVATE cairn_offline cairn_ports cairn_client)
  target_link_options(cairn-fuzz PRIVATE -fsanitize=fuzzer)
  set_target_properties(cairn-fuzz PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
endif()

# The simulator as a program: build/cairn-sim --seed N [--trace].
add_executable(cairn-sim sim/main.cc)
target_link_libraries(cairn-sim PRIVATE cairn_simulator CLI11::CLI11)
if(mimalloc_FOUND AND NOT CAIRN_SANITIZE)
  target_link_libraries(cairn-sim PRIVATE mimalloc)  # without it, a third of a run is memory work
  target_compile_definitions(cairn-sim PRIVATE CAIRN_MIMALLOC)
endif()
set_target_properties(cairn-sim PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})

# The clients and the checker of scripts/crash_loop.sh: build/cairn-crash.
cairn_test(recovery/crash cairn_client)
target_sources(cairn_crash_test PRIVATE sim/history.cc)
file(GLOB crash_sources CONFIGURE_DEPENDS recovery/crash/*.cc)
list(FILTER crash_sources EXCLUDE REGEX "_test\\.cc$")
add_executable(cairn-crash ${crash_sources} sim/history.cc)
target_include_directories(cairn-crash PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(cairn-crash PRIVATE cairn_client cairn_storage CLI11::CLI11 Threads::Threads)
set_target_properties(cairn-crash PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})

# cairn_suite(NAME FOLDERS folder... USES library...): the tests of several folders in one program,
# cairn_NAME_suite, which the scripts run. Headers take most of the compile time, so a suite compiles
# in a fraction of the time that its folders' programs take. Helpers in one namespace, and GoogleTest
# fixtures, need distinct names throughout a suite.
function(cairn_suite name)
  cmake_parse_arguments(PARSE_ARGV 1 suite "" "" "FOLDERS;USES")
  list(REMOVE_ITEM single_folders ${suite_FOLDERS})
  set(single_folders ${single_folders} PARENT_SCOPE)
  set(sources)
  foreach(folder ${suite_FOLDERS})
    list(APPEND sources ${sources_of_${folder}})
  endforeach()
  add_executable(cairn_${name}_suite EXCLUDE_FROM_ALL ${sources})
  set_target_properties(cairn_${name}_suite PROPERTIES UNITY_BUILD_BATCH_SIZE ${large_unit_size})
  target_include_directories(cairn_${name}_suite PRIVATE ${PROJECT_SOURCE_DIR}/tests)
  target_link_libraries(cairn_${name}_suite PRIVATE ${suite_USES} GTest::gtest GTest::gtest_main)
  target_compile_options(cairn_${name}_suite PRIVATE -O0)
endfunction()

get_property(single_folders GLOBAL PROPERTY test_folders)
cairn_suite(core FOLDERS common api ops text json system keys paxos chain backup kv bolt access checkpoint
            replica engine config USES cairn_engine cairn_config)
cairn_suite(net FOLDERS codec net ports client load USES cairn_ports cairn_load)
# Without start, whose tests fork: a child lacks the threads that RocksDB started in earlier tests.
cairn_suite(node FOLDERS node attacks health offline render server terminal cli fuzz
            USES cairn_cli cairn_source_tree)
# Separate, so that unit/storage/leaks.cc hides no leak of other code.
cairn_suite(storage FOLDERS storage USES cairn_server)
# The code that uses threads, for the thread sanitizer.
cairn_suite(threads FOLDERS node net ports client USES cairn_server)
file(GLOB threaded_storage CONFIGURE_DEPENDS unit/storage/checkpoints/*.cc unit/storage/state/*.cc)
target_sources(cairn_threads_suite PRIVATE ${threaded_storage} unit/storage/forgetful_file_system.cc
               unit/base/system/worker_test.cc)

# All unit tests but the simulator's: the suites, and the folders that are in none.
list(REMOVE_ITEM single_folders sim)
list(TRANSFORM single_folders REPLACE "^.+$" "cairn_\\0_test")
set(unit_binaries cairn_core_suite cairn_storage_suite cairn_node_suite cairn_net_suite ${single_folders})
add_custom_target(unit_tests)
add_dependencies(unit_tests ${unit_binaries})

# A library that is preloaded into a node, so that a kill can act as a power loss
# (harness/power_loss.py).
add_library(cairn-power-loss SHARED harness/power_loss.cc ../src/node/faults/sync_journal.cc
            ../src/base/system/file.cc ../src/base/system/clock.cc
            ../src/base/common/status.cc ../src/base/common/check.cc ../src/base/common/fatal.cc)
target_include_directories(cairn-power-loss PRIVATE ${PROJECT_SOURCE_DIR}/src)
target_link_libraries(cairn-power-loss PRIVATE ${CMAKE_DL_LIBS})
# Python loads this library too, and has no sanitizer's runtime.
target_compile_options(cairn-power-loss PRIVATE -fno-sanitize=all -fvisibility=hidden)
target_link_options(cairn-power-loss PRIVATE -fno-sanitize=all -Wl,--no-undefined)
set_target_properties(cairn-power-loss PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})

# A library that is preloaded into nodes to stall them: scripts/lag.sh.
add_library(cairn-lag SHARED EXCLUDE_FROM_ALL harness/lag.cc)
target_link_libraries(cairn-lag PRIVATE ${CMAKE_DL_LIBS})
set_target_properties(cairn-lag PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})

# A library that is preloaded into nodes to lengthen their timeouts: slow_clock in harness/cluster.py.
add_library(cairn-slow-clock SHARED harness/slow_clock.cc)
set_target_properties(cairn-slow-clock PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})

# A library that is preloaded into nodes to hold their flushes: process/backpressure_test.py.
add_library(cairn-hold-tables SHARED harness/hold_tables.cc)
set_target_properties(cairn-hold-tables PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})

# A library that is preloaded into nodes to hide a wrong state from their comparison.
add_library(cairn-blind-comparison SHARED harness/blind_comparison.cc)
target_include_directories(cairn-blind-comparison SYSTEM PRIVATE
                           $<TARGET_PROPERTY:PkgConfig::XXHASH,INTERFACE_INCLUDE_DIRECTORIES>)
set_target_properties(cairn-blind-comparison PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})

# Runs the loads of scripts/bench.sh that use the C++ library.
add_executable(cairn-library-load bench/library_main.cc)
target_link_libraries(cairn-library-load PRIVATE cairn_client Threads::Threads)
set_target_properties(cairn-library-load PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})

# The tools and libraries that process tests use.
add_custom_target(process_test_tools)
add_dependencies(process_test_tools cairn-crash cairn-power-loss cairn-refuse cairn-slow-clock
                 cairn-hold-tables cairn-blind-comparison cairn-library-load)

# What the tests with the label `quick` need besides cairn, and what all tests need.
add_custom_target(quick_tests)
add_dependencies(quick_tests cairn-sim cairn_core_suite cairn_storage_suite cairn-power-loss cairn-slow-clock)
add_custom_target(all_tests ALL)
add_dependencies(all_tests quick_tests unit_tests cairn_sim_test process_test_tools)

# Sends requests to a cluster one by one, for the parts of scripts/acceptance.sh: build/cairn-ask.
add_executable(cairn-ask EXCLUDE_FROM_ALL acceptance/ask_main.cc)
target_link_libraries(cairn-ask PRIVATE cairn_cli)
set_target_properties(cairn-ask PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})

# Measures proofs: scripts/proof_bench.sh.
add_executable(cairn-proof-bench EXCLUDE_FROM_ALL bench/proof_main.cc)
target_link_libraries(cairn-proof-bench PRIVATE cairn_client)
set_target_properties(cairn-proof-bench PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})

cairn_generate_unity_sources()
include(schedule.cmake)
