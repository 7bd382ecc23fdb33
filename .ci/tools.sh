# shellcheck shell=bash
# Installs and starts the programs that tests need. Sourced by .ci/run, with $work set to a temporary directory.

missing=()
need() { command -v "$1" >/dev/null || missing+=("${2:-$1}"); }

install_missing() {
  [ ${#missing[@]} -gt 0 ] || return 0
  say "Installing ${missing[*]}"
  export DEBIAN_FRONTEND=noninteractive
  echo 'slapd slapd/no_configuration boolean true' | debconf-set-selections # else the package starts a service
  apt-get update -qq
  apt-get install -y -qq --no-install-recommends -o Dpkg::Options::=--force-unsafe-io "${missing[@]}" >/dev/null
  missing=()
}

# The plan and the lane "build" need these tools. The others are installed while that lane runs.
install_first_tools() {
  need git
  need python3
  need rsync
  need debootstrap
  need systemd-nspawn systemd-container
  install_missing
  require_maven
}

install_tools() {
  local module
  command -v helm >/dev/null || from_conda helm kubernetes-helm # Debian has none
  command -v rabbitmq-server >/dev/null || from_conda rabbitmq rabbitmq-server=4.2.4 # Debian's package starts a service
  command -v weed >/dev/null || from_conda seaweedfs seaweedfs=4.18 # an S3 server, which the class S3Server starts on loopback
  need curl
  need jq
  need node nodejs
  need npm
  need chromium
  need amqp-publish amqp-tools
  need mosquitto_pub mosquitto-clients
  need haproxy
  need slapd
  need openssl
  need dockerd docker.io
  need docker-compose
  need ip iproute2
  need iptables
  need mkfs.ext4 e2fsprogs
  need gcc
  need spin
  need promtool prometheus
  need check_rabbitmq_overview nagios-plugins-rabbitmq
  [ -e /usr/include/dlfcn.h ] || missing+=(libc6-dev)
  [ -e /usr/include/openssl/ssl.h ] || missing+=(libssl-dev)
  for module in pika kombu celery requests stomp; do
    /usr/bin/python3 -c "import $module" 2>/dev/null || missing+=("python3-$module")
  done
  /usr/bin/python3 -c "import oslo_messaging" 2>/dev/null || missing+=(python3-oslo.messaging)
  /usr/bin/python3 -c "import proton" 2>/dev/null || missing+=(python3-qpid-proton)
  /usr/bin/python3 -c "import paho.mqtt" 2>/dev/null || missing+=(python3-paho-mqtt)
  install_missing
  install_ansible
}

# The modules for RabbitMQ, without the 200 MB of others that the package has.
install_ansible() {
  local modules=$tools/ansible
  ! /usr/bin/python3 -c "import ansible_collections.community.rabbitmq" 2>/dev/null || return 0
  [ -d "$modules" ] || (
    mkdir -p "$tools" "$work/ansible"
    cd "$work/ansible"
    apt-get update -qq
    apt-get download -qq ansible ansible-core 2>/dev/null
    dpkg --fsys-tarfile ansible_*.deb | tar x --wildcards '*/community/rabbitmq/*'
    dpkg --fsys-tarfile ansible-core_*.deb | tar x
    rm ./*.deb
    mv "$work/ansible" "$modules"
  )
  export PYTHONPATH=$modules/usr/lib/python3/dist-packages${PYTHONPATH:+:$PYTHONPATH}
}

# Starts a Docker engine for this run. It does not change the machine's network: no bridge, no rules, no forwarding.
start_engine() {
  export DOCKER_HOST=unix://$work/docker/socket
  # Where this machine is a container itself, Testcontainers would ask the engine for the address of its bridge.
  export TESTCONTAINERS_HOST_OVERRIDE=localhost
  mkdir "$work/docker"
  # The scheduler gives a cgroup the share of one session, and each node of another test has its own session. Under the
  # default parent, all containers together would get the share of one such node.
  dockerd --host "$DOCKER_HOST" --data-root "$work/docker/data" --exec-root "$work/docker/exec" --pidfile "$work/docker/pid" \
    --exec-opt native.cgroupdriver=cgroupfs --cgroup-parent=/ \
    --bridge=none --iptables=false --ip6tables=false --ip-masq=false --ip-forward=false >"$work/docker/log" 2>&1 &
  # shellcheck disable=SC2034 # for .ci/run, which ends the engine
  engine=$!
  for _ in $(seq 1 60); do
    ! docker version >/dev/null 2>&1 || return 0
    sleep 0.5
  done
  tail -n 20 "$work/docker/log" >&2
  fail "the Docker engine did not start within 30 s"
}
