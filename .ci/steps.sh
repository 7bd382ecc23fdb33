# shellcheck shell=bash
# The commands of each step in parts.py. Sourced by .ci/run, with $tested set to the checkout to test.

maven() { root=$tested run_maven -ntp "$@"; }

clone_last_commit() {
  rm -rf "$clone"
  git clone -q "$root" "$clone"
}

make_base() { docker image inspect quorate-base:latest >/dev/null 2>&1 || "$tested/deploy/docker/make-base"; }

# The tests would build a release themselves, but under a deadline.
build_releases() {
  local release
  for release in "$@"; do
    "$tested/chaos-tests/build-release" "$release"
  done
}

# The next four functions read the variables of run_step.
has_part() { [[ ,$parts, == *",$1,"* ]]; }

# unit_tests PROCESSES MODULE OPTION...: these tests often wait, so there are more processes than processors. Each one loads and compiles the product again.
unit_tests() {
  maven -pl "$2" "${as_built[@]}" surefire:test "-Dtest.groups=${parts//,/ | }" "-DtempDir=surefire-$name" "-Dsurefire.reportNameSuffix=$name" \
    "-Dtest.forks=$1" "${@:3}"
}

# Maven needs the modules that a module depends on, so only the names of the classes keep it from testing those too.
quick_tests() {
  local directories classes modules=node
  IFS=, read -r -a directories <<<"$parts"
  classes=$(cd "$tested" && find "${directories[@]}" -name node_modules -prune -o -name target -prune -o -path '*/src/test/java/*Test.java' -print)
  ! has_part chaos-tests/ || modules+=,chaos-tests/e2e
  parts='none()' unit_tests 2 "$modules" -Dsurefire.failIfNoSpecifiedTests=false "-Dtest=$(say "$classes" | sed 's|.*/src/test/java/||' | paste -sd ,)"
}

# end_to_end_tests PROCESSES OPTION...
end_to_end_tests() {
  maven -pl chaos-tests/e2e "${as_built[@]}" failsafe:integration-test failsafe:verify "-Dit.groups=${parts//,/ | }" "-Dit.run=$name" \
    "-Dsurefire.reportNameSuffix=$name" "-Dit.forks=$1" "${@:2}"
}

# run_step NAME PARTS OPTION...: takes a line of .ci/plan without its lane.
run_step() {
  local name=$1 parts=$2
  case $name in
    readme)
      [ "$tested" = "$clone" ] || clone_last_commit
      "$clone/.ci/bare-debian"
      ;;
    verify) verify ;;
    lint)
      # The checks fill the time that the tests leave. At the lowest priority they would starve beside a busy process.
      nice -n 10 "$linted/.ci/lint"
      ! has_part planted-errors || nice -n 10 "$linted/.ci/planted-errors"
      ;;
    model) nice -n 10 "$linted/raft-queue/raft/src/model/check" small ;;
    quick) quick_tests ;;
    replication) unit_tests $((2 * processes + 1)) raft-queue ;;
    nodes) unit_tests $((processes + 2)) node ;;
    clients)
      ! has_part frameworks || maven -q -Plong -pl chaos-tests/spring-cloud-stream process-resources
      end_to_end_tests "$processes"
      ;;
    tools)
      ! has_part benchmarks || /usr/bin/python3 -B -m unittest discover -s "$tested/benchmarks"
      [ "$parts" = benchmarks ] || end_to_end_tests "$processes"
      ;;
    operations)
      ! has_part upgrade || build_releases 0.4.0
      end_to_end_tests "$processes"
      ;;
    releases)
      ! has_part data-0.1.0 || build_releases 0.1.0
      ! has_part data-0.2.0 || build_releases 0.2.0
      ! has_part data-0.3.0 || build_releases 0.3.0
      ! has_part data-0.4.0 || build_releases 0.4.0
      ! has_part low-levels || build_releases 0.3.0 0.4.0
      end_to_end_tests "$processes"
      ;;
    bridges)
      ! has_part migration || install_rabbitmq 3.13
      end_to_end_tests "$processes"
      ;;
    console | recovery) end_to_end_tests "$processes" ;;
    faults | chaos | everything) end_to_end_tests 1 "${@:3}" ;;
    deployment)
      make_base
      { ! has_part service || "$tested/.ci/service"; } & # It has a network of its own.
      trap wait EXIT
      if has_part images; then
        "$tested/.ci/docker"
        end_to_end_tests 1
      fi
      wait $!
      ;;
    containers)
      make_base
      end_to_end_tests 1
      ;;
    timing)
      unit_tests 1 node -Dquorate.timing=true
      end_to_end_tests 1 -Dquorate.timing=true
      "$tested/.ci/time-limits" "$logs/timing.log"
      ;;
    source-image)
      make_base
      clone_last_commit
      "$clone/.ci/bare-debian" --image quorate-build
      "$clone/.ci/docker" quorate-build
      ;;
    *) fail "the step $name has no commands" ;;
  esac
}
