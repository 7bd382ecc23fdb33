# shellcheck shell=bash
# Provides a distribution: installs missing tools, builds, unpacks. Sourced after script.sh, with $root set to the checkout.

# shellcheck source=node/src/main/dist/bin/find-java.sh
. "$root/node/src/main/dist/bin/find-java.sh"
# shellcheck source=node/src/main/dist/bin/system.sh
. "$root/node/src/main/dist/bin/system.sh"

# The product's code: all that the distribution is built from.
product_sources=(pom.xml {raft-queue{,/common,/api,/raft},amqp-frontend,bridges,admin-api{,/cli},node{,/logins}}/{pom.xml,src/main})

# Arguments with which Maven takes the classes of an earlier build and writes none, so that several runs of tests can share a checkout.
# shellcheck disable=SC2034
as_built=(--also-make compile -Dmaven.main.skip -Dmaven.resources.skip -Dprotobuf.skip -Denforcer.skip -Dmdep.skip)

# Prints the newest archive of a build, or nothing.
newest_archive() {
  local newest='' archive
  for archive in "$root"/node/target/quorate-*.tar.gz; do
    if [ -e "$archive" ] && { [ -z "$newest" ] || [ "$archive" -nt "$newest" ]; }; then
      newest=$archive
    fi
  done
  printf '%s' "$newest"
}

# Sets archive to the newest distribution of this checkout; builds it if there is none or a source is newer.
build_if_needed() {
  local newer=''
  mkdir -p "$root/.quorate"
  exec 8>"$root/.quorate/build.lock"
  lock_descriptor 8 2>/dev/null || true
  archive=$(newest_archive)
  if [ -n "$archive" ]; then
    newer=$(cd "$root" && find "${product_sources[@]}" -newer "$archive" -print -quit)
  fi
  if [ -z "$archive" ]; then
    say "No distribution found: building one."
    build
  elif [ -n "$newer" ]; then
    say "${newer#./} is newer than the distribution: building a new one."
    build
  fi
  exec 8>&-
}

build() {
  local log=$root/.quorate/build.log
  require_maven
  say "Building with Maven on Java $JAVA_VERSION_FOUND (complete output: $log)"
  if ! run_maven -Dmaven.test.skip -pl node -am package 2>&1 | tee "$log" | show_progress; then
    show_maven_errors "$log"
    fail "the build failed"
  fi
  archive=$(newest_archive)
  [ -n "$archive" ] || fail "the build succeeded without a distribution; see $log"
  touch "$archive" # Maven leaves an archive alone that would not change.
}

# Installs Maven and a JDK if there are none.
require_maven() {
  local missing=()
  find_java javac || missing+=(JDK)
  command -v mvn >/dev/null || missing+=(maven)
  [ ${#missing[@]} -eq 0 ] || install_packages "${missing[@]}"
  find_java javac || fail "no JDK $JAVA_OLDEST or newer found; set JAVA_HOME"
}

# Runs Maven in the checkout, after require_maven. JAVA_HOME selects the JDK that was found, since the javac in the path may be an old one.
# It builds one module at a time, unlike .mvn/maven.config, because the scripts decide which tests run beside each other.
run_maven() { (cd "$root" && JAVA_HOME=$JAVA_FOUND mvn -B -b singlethreaded "$@"); }

# run_maven_quietly LOG OPTION...: runs Maven, and writes its output to the log. If Maven fails, prints its errors and exits.
run_maven_quietly() {
  local log=$1
  shift
  run_maven "$@" >"$log" 2>&1 && return
  show_maven_errors "$log"
  fail "Maven has failed; its output is in $log"
}

# show_maven_errors LOG: prints the first errors without Maven's general advice, or the end of the log if it has none.
show_maven_errors() {
  awk '
    /^\[ERROR\] *[^ ]/ && !/Help 1]  *http|[Rr]e-run Maven|For more|After correcting|mvn <args>/ && ++shown <= 20 { print substr($0, 1, 500) }
    END { exit !shown }' "$1" >&2 || tail -n 20 "$1" >&2
}

# Prints the current module and the number of fetched files.
show_progress() {
  awk '
    /^\[INFO\] Building .*\[[0-9]+\/[0-9]+\]$/ { sub(/^\[INFO\] /, "  "); print; fflush() }
    /^\[INFO\] Downloaded from/ || /^Downloaded from/ {
      if (++fetched % 50 == 0) { print "  " fetched " files fetched"; fflush() }
    }'
}

# unpack ARCHIVE: sets unpacked to the directory with its content. Clusters with the same build share the directory and its AOT cache. A new build
# gets a new directory, so that running nodes keep their jars.
unpack() {
  local all=$root/.quorate/dist
  find_java java || install_packages JDK
  find_java java || fail "no Java $JAVA_OLDEST or newer found; set JAVA_HOME"
  unpacked=$all/$(cksum <"$1" | tr ' ' -)
  mkdir -p "$all"
  exec 8>"$all/lock"
  lock_descriptor 8 2>/dev/null || true
  if ! [ -d "$unpacked" ]; then
    rm -rf "$unpacked.new"
    mkdir "$unpacked.new"
    tar -xzf "$1" -C "$unpacked.new" --strip-components=1
    mv "$unpacked.new" "$unpacked"
  fi
  touch "$unpacked"
  remove_old "$all"
  exec 8>&-
}

# Deletes unpacked builds, except the three last used and those that a process runs from.
remove_old() {
  local old
  [ -d /proc/self ] || return 0
  # shellcheck disable=SC2012 # the names are checksums
  ls -dt "$1"/*/ | tail -n +4 | while read -r old; do
    grep -qsF "$old" /proc/[0-9]*/cmdline || rm -rf "$old"
  done
}

# install_packages NAME...: installs with apt-get. JDK is the newest JDK of this Debian or Ubuntu.
install_packages() {
  local as_root=() packages=() name
  local advice="missing: ${*/JDK/a JDK $JAVA_OLDEST or newer}; install it and try again"
  command -v apt-get >/dev/null || fail "$advice"
  if [ "$(id -u)" != 0 ]; then
    command -v sudo >/dev/null || fail "$advice"
    as_root=(sudo)
  fi
  say "Missing: $*. Installing with apt-get."
  ${as_root[@]+"${as_root[@]}"} apt-get update -qq || fail "apt-get update failed"
  for name in "$@"; do
    [ "$name" != JDK ] || name=$(jdk_package)
    packages+=("$name")
  done
  say "  ${packages[*]}"
  ${as_root[@]+"${as_root[@]}"} env DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends \
    "${packages[@]}" >/dev/null || fail "apt-get could not install ${packages[*]}"
  hash -r
}

jdk_package() {
  local version
  for version in 25 21 17; do
    if apt-cache show "openjdk-$version-jdk-headless" >/dev/null 2>&1; then
      printf 'openjdk-%s-jdk-headless' "$version"
      return
    fi
  done
  printf 'openjdk-%s-jdk-headless' "$JAVA_OLDEST"
}

# has_aot_cache IMAGE: the cache of the command line exists only beside that of the node.
has_aot_cache() { docker run --rm --network none --entrypoint sh "$1" -c 'test -s /opt/quorate/cache/*-commands.aot'; }
