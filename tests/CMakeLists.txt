# One test program for each folder: tests/net with its subfolders tests src/net and becomes
# cairn_net_test.
include(GoogleTest)
# A whole suite in one unit takes up to 3 GB.
set(large_unit_size ${CMAKE_UNITY_BUILD_BATCH_SIZE})
if(megabytes_per_core LESS 4000)
  set(large_unit_size 16)
endif()
set(CMAKE_UNITY_BUILD_BATCH_SIZE 16)

# The simulator, for its program and its tests.
file(GLOB sim_sources CONFIGURE_DEPENDS sim/*.cc)
list(FILTER sim_sources EXCLUDE REGEX "(_test|main)\\.cc$")
add_library(cairn_simulator OBJECT EXCLUDE_FROM_ALL ${sim_sources})
target_include_directories(cairn_simulator PUBLIC ${PROJECT_SOURCE_DIR}/tests)
target_link_libraries(cairn_simulator PUBLIC cairn_core cairn_client)
foreach(function seed_keypair detached verify_detached)  # sim/signatures.cc
  target_link_options(cairn_simulator PUBLIC -Wl,--wrap=crypto_sign_${function})
endforeach()

function(cairn_test name)
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${name}/*.cc)
  list(FILTER sources EXCLUDE REGEX "main\\.cc$")
  if(name STREQUAL "sim")
    list(FILTER sources INCLUDE REGEX "_test\\.cc$")
  endif()
  if(NOT sources)
    return()
  endif()
  add_executable(cairn_${name}_test ${sources})
  target_include_directories(cairn_${name}_test PRIVATE ${PROJECT_SOURCE_DIR}/tests)
  target_link_libraries(cairn_${name}_test PRIVATE ${ARGN} GTest::gtest GTest::gtest_main)
  set_property(GLOBAL APPEND PROPERTY test_folders ${name})
  if(NOT name MATCHES "^(sim|scenarios|crash)$")
    # The tested code is optimized. Without optimization, the tests compile in little more than half
    # the time.
    target_compile_options(cairn_${name}_test PRIVATE -O0)
  endif()
  gtest_discover_tests(cairn_${name}_test TEST_PREFIX "${name}." DISCOVERY_MODE PRE_TEST
                       PROPERTIES TIMEOUT 300 COST 2)
endfunction()

cairn_test(common cairn_base)
cairn_test(api cairn_base)
cairn_test(ops cairn_core)
cairn_test(text cairn_base)
cairn_test(json cairn_core)
cairn_test(system cairn_base)
cairn_test(keys cairn_base)
cairn_test(paxos cairn_core)
cairn_test(chain cairn_base)
cairn_test(backup cairn_core)
cairn_test(kv cairn_core)
cairn_test(bolt cairn_core)
cairn_test(checkpoint cairn_core)
cairn_test(replica cairn_core)
cairn_test(sim cairn_simulator)
set_target_properties(cairn_simulator cairn_sim_test PROPERTIES
                      UNITY_BUILD_BATCH_SIZE ${large_unit_size})
cairn_test(storage cairn_server)
cairn_test(config cairn_config)
cairn_test(codec cairn_net)
cairn_test(net cairn_door)
cairn_test(door cairn_door cairn_client)
target_sources(cairn_door_test PRIVATE net/http/test_client.cc net/grpc/grpc_client.cc)
cairn_test(client cairn_client cairn_door)
cairn_test(load cairn_load cairn_core)
cairn_test(terminal cairn_server)
cairn_test(node cairn_server)
cairn_test(attacks cairn_server)
cairn_test(start cairn_server)
cairn_test(offline cairn_offline cairn_server)
cairn_test(render cairn_server)
cairn_test(server cairn_server)
cairn_test(cli cairn_cli)

# A library that makes system calls fail. It is linked into the tests of a node's start, and
# preloaded into a node by process/refusals.py.
add_library(cairn-refuse SHARED refusals/names.cc refusals/refuse.cc)
target_include_directories(cairn-refuse PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(cairn-refuse PRIVATE ${CMAKE_DL_LIBS})
set_target_properties(cairn-refuse PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
target_link_libraries(cairn_start_test PRIVATE cairn-refuse)

# Scenarios as text: each file of scenarios/cases is a test. CAIRN_REWRITE=1 rewrites them.
cairn_test(scenarios cairn_core)
target_sources(cairn_scenarios_test PRIVATE sim/checkpoint_maker.cc sim/describe.cc
               sim/invariants.cc sim/replay.cc sim/retention_model.cc sim/roll.cc)
target_compile_definitions(cairn_scenarios_test PRIVATE
                           CAIRN_SCENARIO_CASES="${CMAKE_CURRENT_SOURCE_DIR}/scenarios/cases")

# The fuzzers: scripts/fuzz.sh.
cairn_test(fuzz cairn_cli)
target_compile_definitions(cairn_fuzz_test PRIVATE
                           CAIRN_FUZZ_FOUND="${CMAKE_CURRENT_SOURCE_DIR}/fuzz/found")
if(CAIRN_SANITIZE MATCHES "fuzzer")
  # Single sources of the upper libraries, which would double the build time as a whole.
  set(parsers cli/data/export_reader.cc cli/data/transaction_input.cc terminal/command_line.cc)
  list(TRANSFORM parsers PREPEND ${PROJECT_SOURCE_DIR}/src/)
  add_executable(cairn-fuzz EXCLUDE_FROM_ALL fuzz/fuzz_main.cc fuzz/targets.cc fuzz/stored_targets.cc
                 fuzz/text_targets.cc ${parsers})
  target_include_directories(cairn-fuzz PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
  target_link_libraries(cairn-fuzz PRIVATE cairn_offline cairn_door cairn_client)
  target_link_options(cairn-fuzz PRIVATE -fsanitize=fuzzer)
  set_target_properties(cairn-fuzz PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
endif()

# The simulator as a program: build/cairn-sim --seed N [--trace].
add_executable(cairn-sim sim/main.cc)
target_link_libraries(cairn-sim PRIVATE cairn_simulator CLI11::CLI11)
if(NOT CAIRN_SANITIZE)
  target_link_libraries(cairn-sim PRIVATE mimalloc)  # without it, a third of a run is memory work
  target_compile_definitions(cairn-sim PRIVATE CAIRN_MIMALLOC)
endif()
set_target_properties(cairn-sim PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})

# The clients and the checker of scripts/crash_loop.sh: build/cairn-crash.
cairn_test(crash cairn_client)
target_sources(cairn_crash_test PRIVATE sim/history.cc)
file(GLOB crash_sources CONFIGURE_DEPENDS crash/*.cc)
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
  list(TRANSFORM suite_FOLDERS APPEND /*.cc)
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${suite_FOLDERS})
  list(FILTER sources EXCLUDE REGEX "main\\.cc$")
  add_executable(cairn_${name}_suite EXCLUDE_FROM_ALL ${sources})
  set_target_properties(cairn_${name}_suite PROPERTIES UNITY_BUILD_BATCH_SIZE ${large_unit_size})
  target_include_directories(cairn_${name}_suite PRIVATE ${PROJECT_SOURCE_DIR}/tests)
  target_link_libraries(cairn_${name}_suite PRIVATE ${suite_USES} GTest::gtest GTest::gtest_main)
  target_compile_options(cairn_${name}_suite PRIVATE -O0)
endfunction()

get_property(single_folders GLOBAL PROPERTY test_folders)
cairn_suite(core FOLDERS common api ops text json system keys paxos chain backup kv bolt checkpoint
            replica config USES cairn_core cairn_config)
cairn_suite(net FOLDERS codec net door client load USES cairn_door cairn_load)
# Without start, whose tests fork: a child lacks the threads that RocksDB started in earlier tests.
cairn_suite(node FOLDERS node attacks offline render server terminal cli fuzz USES cairn_cli)
target_compile_definitions(cairn_node_suite PRIVATE
                           CAIRN_FUZZ_FOUND="${CMAKE_CURRENT_SOURCE_DIR}/fuzz/found")
# Separate, so that storage/leaks.cc hides no leak of other code.
cairn_suite(storage FOLDERS storage USES cairn_server)
# The code that uses threads, for the thread sanitizer.
cairn_suite(threads FOLDERS storage/checkpoints storage/state node net door client USES cairn_server)
target_sources(cairn_threads_suite PRIVATE storage/forgetful_file_system.cc system/worker_test.cc)

# All unit tests but the simulator's: the suites, slowest first, and the folders that are in none.
list(REMOVE_ITEM single_folders sim)
list(TRANSFORM single_folders REPLACE "^.+$" "cairn_\\0_test")
set(programs cairn_storage_suite cairn_node_suite cairn_net_suite ${single_folders} cairn_core_suite)
add_custom_target(unit_tests)
add_dependencies(unit_tests ${programs})
list(JOIN programs "\n" programs)
file(WRITE ${CMAKE_CURRENT_BINARY_DIR}/unit_tests.txt "${programs}\n")

# A library that is preloaded into a node, so that a kill can act as a power loss
# (process/power_loss.py).
add_library(cairn-power-loss SHARED crash/power_loss/power_loss.cc)
target_link_libraries(cairn-power-loss PRIVATE ${CMAKE_DL_LIBS})
set_target_properties(cairn-power-loss PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})

# A library that is preloaded into nodes to stall them: scripts/lag.sh.
add_library(cairn-lag SHARED EXCLUDE_FROM_ALL process/lag.cc)
target_link_libraries(cairn-lag PRIVATE ${CMAKE_DL_LIBS})
set_target_properties(cairn-lag PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})

# Tests of real processes: each class of process/*_test.py is the test process.<Class>.
# A class whose name ends in Soak is soak.<Class>, which scripts/soak.sh runs. One whose name ends in
# Alone runs while nothing else does. The slowest classes run in scripts/sanitize.sh, not scripts/test.sh.
set(slow_classes BenchReport Blackout CrashLoop CrashLoopUpkeep Crowd Drill ExercisesAlone Leases
                 Links MigrationSteps PruningOfFullDisks PruningSteps Recover Rot RotUnderReaders
                 SlowNetworkAlone Transports Upgrade)
# Nodes under strace: two cores leave no room for other tests beside them.
set(traced_classes Durability SlowDisk)
find_package(Python3 REQUIRED COMPONENTS Interpreter)
file(GLOB process_tests CONFIGURE_DEPENDS process/*_test.py)
foreach(file ${process_tests})
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${file})
  get_filename_component(module ${file} NAME_WE)
  file(STRINGS ${file} classes REGEX "^class [A-Za-z]+\\(")
  foreach(line ${classes})
    string(REGEX REPLACE "^class ([A-Za-z]+).*" "\\1" class "${line}")
    set(test process.${class})
    set(seconds 600)
    if(class MATCHES "Soak$")
      set(test soak.${class})
      set(seconds 3600)
    endif()
    add_test(NAME ${test}
             COMMAND ${Python3_EXECUTABLE} -B -m unittest -v ${module}.${class}
             WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}/process)
    set_tests_properties(${test} PROPERTIES TIMEOUT ${seconds}
                         ENVIRONMENT "CAIRN_PROGRAM=$<TARGET_FILE:cairn>")
    if(class MATCHES "Alone$" OR class IN_LIST traced_classes)
      set_tests_properties(${test} PROPERTIES RUN_SERIAL ON LABELS alone)
    endif()
    if(class IN_LIST slow_classes)
      set_property(TEST ${test} APPEND PROPERTY LABELS slow)
    endif()
  endforeach()
endforeach()

# Sends requests to a cluster one by one, for the parts of scripts/acceptance.sh: build/cairn-ask.
add_executable(cairn-ask EXCLUDE_FROM_ALL acceptance/ask_main.cc)
target_link_libraries(cairn-ask PRIVATE cairn_cli)
set_target_properties(cairn-ask PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})

# Measures starts on long chains: scripts/restart_bench.sh.
add_executable(cairn-restart-bench EXCLUDE_FROM_ALL bench/restart_main.cc)
target_link_libraries(cairn-restart-bench PRIVATE cairn_server)
set_target_properties(cairn-restart-bench PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})

# Measures proofs: scripts/proof_bench.sh.
add_executable(cairn-proof-bench EXCLUDE_FROM_ALL bench/proof_main.cc)
target_link_libraries(cairn-proof-bench PRIVATE cairn_client)
set_target_properties(cairn-proof-bench PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})

# Loads of transactions, scans, watches and leases: scripts/bench.sh --only model.
add_executable(cairn-model-bench EXCLUDE_FROM_ALL bench/model_main.cc)
target_link_libraries(cairn-model-bench PRIVATE cairn_load CLI11::CLI11)
set_target_properties(cairn-model-bench PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})

# Measures each step of a request (Google Benchmark): build/cairn-micro-bench.
find_package(benchmark QUIET)
if(benchmark_FOUND)
  file(GLOB micro_sources CONFIGURE_DEPENDS bench/micro/*.cc)
  add_executable(cairn-micro-bench EXCLUDE_FROM_ALL ${micro_sources})
  target_include_directories(cairn-micro-bench PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
  target_link_libraries(cairn-micro-bench PRIVATE cairn_server benchmark::benchmark)
  set_target_properties(cairn-micro-bench PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
endif()

cairn_generate_unity_sources()
