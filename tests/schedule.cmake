# Registers every test and check with ctest. The scripts select them by label (scripts/lib/test_lib.sh),
# and ctest starts the longest first. schedule.txt has the durations and the exceptions.

find_package(Python3 REQUIRED COMPONENTS Interpreter)
# A version manager's shim takes longer to start than the interpreter behind it.
execute_process(COMMAND ${Python3_EXECUTABLE} -c "import sys; print(sys.executable, end='')"
                OUTPUT_VARIABLE python)
list(APPEND python -B)

set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS schedule.txt)
file(STRINGS schedule.txt rows REGEX "^[^#]")
foreach(row ${rows})
  if(NOT row MATCHES "^([^ ]+) +([0-9]+)( +(quick|heavy))?( +alone)?$")
    message(FATAL_ERROR "tests/schedule.txt: expected NAME SECONDS [quick|heavy] [alone], found: ${row}")
  endif()
  set(seconds_${CMAKE_MATCH_1} ${CMAKE_MATCH_2})
  set(label_${CMAKE_MATCH_1} ${CMAKE_MATCH_4})
  set(alone_${CMAKE_MATCH_1} ${CMAKE_MATCH_5})
  list(APPEND listed ${CMAKE_MATCH_1})
endforeach()

# schedule(NAME LABELS [NEEDS tool...] COMMAND word... [PROPERTIES name value...]): registers one job,
# which is skipped if a tool is missing. A shard has the name NAME/SHARD, and takes the row NAME of
# schedule.txt.
function(schedule name labels)
  cmake_parse_arguments(PARSE_ARGV 2 job "" "" "NEEDS;COMMAND;PROPERTIES")
  foreach(tool ${job_NEEDS})
    list(PREPEND job_COMMAND sh -c [[command -v "$0" >/dev/null && exec "$@"
                                     echo "skipped '$0 is not installed'" && exit 77]] ${tool})
    list(APPEND job_PROPERTIES SKIP_RETURN_CODE 77)
  endforeach()
  string(REGEX REPLACE "/.*" "" row ${name})
  set_property(DIRECTORY APPEND PROPERTY scheduled ${row})
  if(label_${row} AND labels STREQUAL "full")
    set(labels ${label_${row}})
  endif()
  set(cost 5)
  if(seconds_${row})
    set(cost ${seconds_${row}})
  endif()
  set(alone OFF)
  if(alone_${row} OR name MATCHES "(Alone|Soak)$")
    set(alone ON)
    set(cost 1)  # These jobs come last, so that no processor idles while one waits for its turn.
  endif()
  set(timeout 900)
  if(labels STREQUAL "heavy")
    set(timeout 3600)  # Six of these jobs share two processors.
  endif()
  # Plain ctest runs only what a plain build provides. The other jobs need `ctest -C all`.
  if(NOT labels MATCHES "^(quick|full|heavy|soak)$")
    set(configurations CONFIGURATIONS all)
  endif()
  add_test(NAME ${name} COMMAND ${job_COMMAND} ${configurations})
  set_tests_properties(${name} PROPERTIES
                       LABELS "${labels}" COST ${cost} RUN_SERIAL ${alone} TIMEOUT ${timeout}
                       WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}
                       ENVIRONMENT_MODIFICATION PATH=path_list_prepend:${PROJECT_SOURCE_DIR}/build/tools/bin
                       FAIL_REGULAR_EXPRESSION "\nRan 0 tests in [0-9.]+s\n+OK\n;==. 0 tests from"
                       ${job_PROPERTIES})
endfunction()

# schedule_unit_tests(PREFIX LABELS TREE BINARY [VARIABLE=VALUE...]): runs a GoogleTest binary of a
# build tree. A suite runs in shards: a process for each test would double the time under sanitizers.
function(schedule_unit_tests prefix labels tree binary)
  string(REGEX REPLACE "^cairn_(.*)_[a-z]+$" "${prefix}.\\1" name ${binary})
  set(shards 1)
  if(binary MATCHES "_suite$|_sim_")
    set(shards 4)
  endif()
  foreach(shard RANGE 1 ${shards})
    math(EXPR index "${shard} - 1")
    schedule(${name}/${shard} "${labels}"
             COMMAND env GTEST_TOTAL_SHARDS=${shards} GTEST_SHARD_INDEX=${index} ${ARGN}
                     ${tree}/tests/${binary} --gtest_brief=1
             PROPERTIES TIMEOUT 1800)
  endforeach()
endfunction()

foreach(binary ${unit_binaries} cairn_sim_test)
  schedule_unit_tests(unit full ${PROJECT_BINARY_DIR} ${binary})
endforeach()

# Seeds of the simulator. Those with the label `full` must together reach every situation.
function(schedule_seeds first count)
  set(report ${CMAKE_CURRENT_BINARY_DIR}/seeds_${first}.txt)
  set(seed_reports ${seed_reports} ${report} PARENT_SCOPE)
  schedule(sim.seeds/${first} full
           COMMAND bash -o pipefail -c [["$@" | tee "$0"]] ${report}
                   $<TARGET_FILE:cairn-sim> --from ${first} --count ${count}
           PROPERTIES FIXTURES_SETUP seed_reports)
endfunction()
foreach(first RANGE 1 400 100)
  schedule_seeds(${first} 100)
endforeach()
# About one seed in 300 replaces a lost block by a later base. If a change of timing moves that
# situation, find another seed for it in the report of build/cairn-sim.
schedule_seeds(8000228 1)
schedule_seeds(8000217 1)  # A node gives up its ledger before the replay.
schedule_seeds(8000641 1)  # A write differs in the second of block time in which the nodes started.
schedule_seeds(9003089 1)  # A terminated leader stops late, while a lease runs.
schedule_seeds(11000736 1)  # An outdated leader passes on a write that an older release has sealed.
schedule_seeds(47597361110891 1)  # A restarted follower asks a stalled leader for the ages of leases.
schedule_seeds(139002683 1)  # The chain names the key of a twin, which then stops.
schedule_seeds(35529239574810 1)  # A node goes back to 0.7.0 while the cluster forms at version 6.
schedule(check.situations full COMMAND ${python} tests/sim/check_situations.py ${seed_reports}
         PROPERTIES FIXTURES_REQUIRED seed_reports)
schedule(sim.seeds/401 quick COMMAND cairn-sim --from 401 --count 50)

# Each class of process/*_test.py is the job process.CLASS, or soak.CLASS if its name ends in Soak.
file(GLOB process_tests CONFIGURE_DEPENDS process/*_test.py)
foreach(file ${process_tests})
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${file})
  get_filename_component(module ${file} NAME_WE)
  file(STRINGS ${file} classes REGEX "^class [A-Za-z][A-Za-z0-9]*\\(")
  list(TRANSFORM classes REPLACE "^class ([A-Za-z0-9]+).*" "\\1")
  foreach(class ${classes})
    set(job COMMAND ${python} -m unittest -v process.${module}.${class}
        PROPERTIES WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}
                   ENVIRONMENT CAIRN_PROGRAM=$<TARGET_FILE:cairn>)
    if(class MATCHES "Soak$")
      schedule(soak.${class} soak ${job} TIMEOUT 3600)
    else()
      schedule(process.${class} full ${job})
    endif()
  endforeach()
endforeach()

schedule(check.format lint NEEDS clang-format-19
         COMMAND find src storage tests -regex [[.*\.\(h\|cc\)]] -exec clang-format-19 --dry-run -Werror {} +)
schedule(check.structure lint COMMAND scripts/tidy.py)
schedule(check.structure-self-test lint COMMAND scripts/tidy.py --self-test)
set(lint_tools git flake8 shellcheck eslint mypy go gofmt)
schedule(check.lint lint NEEDS ${lint_tools} COMMAND scripts/lint.py)
schedule(check.lint-self-test lint NEEDS ${lint_tools} COMMAND scripts/lint.py --self-test)
schedule(check.clang-tidy clang-tidy NEEDS clang-tidy-22
         COMMAND scripts/clang_tidy.py ${PROJECT_BINARY_DIR} PROPERTIES TIMEOUT 1800)
# A checkout does not know which of its commits are new, so CI checks those of its last 24 hours.
schedule(check.clang-tidy-recent lint NEEDS clang-tidy-22 git
         COMMAND sh -c [[day=$(($(git log -1 --format=%ct) - 86400)) &&
                         scripts/clang_tidy.py "$0" --since "$(git rev-list -1 --before="@$day" HEAD)"]]
                 ${PROJECT_BINARY_DIR}
         PROPERTIES TIMEOUT 1800)

# The sanitizers have their own build trees (CMakePresets.json).
set(asan ${PROJECT_SOURCE_DIR}/build/asan)
foreach(binary ${unit_binaries})
  schedule_unit_tests(asan asan ${asan} ${binary})
endforeach()
# Process tests would take half an hour under ASan, so a few seeds replace them.
schedule(asan.seeds asan COMMAND ${asan}/cairn-sim --from 1 --count 20)
schedule_unit_tests(tsan tsan ${PROJECT_SOURCE_DIR}/build/tsan cairn_threads_suite
                    "TSAN_OPTIONS=suppressions='${CMAKE_CURRENT_SOURCE_DIR}/tsan.supp' ignore_noninstrumented_modules=1")

get_directory_property(scheduled scheduled)
list(REMOVE_ITEM listed ${scheduled})
if(listed)
  schedule(check.schedule lint COMMAND echo "tests/schedule.txt lists jobs that do not exist:" ${listed}
           PROPERTIES WILL_FAIL ON)
endif()
