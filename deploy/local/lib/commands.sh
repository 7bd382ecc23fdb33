# shellcheck shell=bash
# The commands of deploy/local/cluster. Sourced, bash.

command_prepare() {
  mkdir -p "$data"
  choose_distribution
  # benchmarks/start also measures older builds without this script.
  [ ! -x "$data/dist/bin/make-aot-cache" ] || "$data/dist/bin/make-aot-cache" || say "Going on without the cache"
  say "Prepared $(readlink "$data/dist")"
}

command_up() {
  mkdir -p "$data"
  exec 9>"$data/up.lock"
  lock_descriptor -n 9 2>/dev/null || fail "another \"up\" for $data is running"
  local n stopped=()
  for n in $(all_nodes); do
    is_running "$n" || stopped+=("$n")
  done
  if [ ${#stopped[@]} -eq 0 ]; then
    say "The cluster is running already."
    command_status
    return
  fi
  check_ports "${stopped[@]}"
  if [ ${#stopped[@]} -eq "$(all_nodes | wc -l)" ]; then
    choose_distribution
  fi
  remember_cluster
  for n in "${stopped[@]}"; do
    launch_node "$n"
    say "Started node $n (process $(node_pid "$n" || echo gone), log $(node_log "$n"))"
  done
  wait_ready "${stopped[@]}"
  show_next_steps
}

# Links $data/dist to the distribution of the nodes: that of --dist, else the newest of this checkout.
choose_distribution() {
  local archive=$dist_file unpacked
  if [ -z "$archive" ]; then
    build_if_needed
  fi
  [ -r "$archive" ] || fail "$archive cannot be read"
  unpack "$archive"
  [ -L "$data/dist" ] || rm -rf "$data/dist"
  ln -sfn "$unpacked" "$data/dist"
}

# Waits until all nodes are ready. If a node ends, prints its log and stops the nodes that this call has started.
wait_ready() {
  local deadline=$((SECONDS + timeout_s)) n patience=$((SECONDS + 5)) waiting state reason said=' '
  while :; do
    waiting=''
    reason=''
    for n in $(all_nodes); do
      if ! is_running "$n"; then
        say "cluster: node $n ended during its start" >&2
        show_log_end "$n"
        stop_nodes "$@" >&2
        exit 1
      fi
      state=$(health "$n")
      if [ "$state" != ready ]; then
        waiting+=" $n"
        reason=${reason:-$(first_problem "$state")}
      elif [[ $said != *" $n "* ]]; then
        say "Node $n is ready"
        said+="$n "
      fi
    done
    [ -n "$waiting" ] || return 0
    if [ "$SECONDS" -ge "$deadline" ]; then
      for n in $waiting; do
        say "cluster: node $n is not ready after $timeout_s s: $(health "$n")" >&2
        show_log_end "$n"
      done
      fail "not all nodes are ready; the running nodes were not stopped"
    fi
    if [ "$SECONDS" -ge "$patience" ]; then
      say "  waiting for node$waiting: $reason"
      patience=$deadline
    fi
    sleep 0.2
  done
}

show_next_steps() {
  local n cli=$data/dist/bin/quorate self=$root/deploy/local/cluster arguments='' environment=''
  cli=${cli#"$PWD/"}
  self=${self#"$PWD/"}
  [ "$(default_data 2>/dev/null)" = "$data" ] || arguments=" --data $data"
  [ "$offset $reach_host" = "0 127.0.0.1" ] || environment="export QUORATE_ADMIN=$(admin_endpoints)"$'\n  '
  local scheme=http
  if [ -n "${QUORATE_TLS_CERTIFICATE:-}" ]; then
    scheme=https
    environment+="export QUORATE_CA=AUTHORITY.pem        # each later start of a node needs the variables QUORATE_TLS_* too"$'\n  '
  fi
  cat <<TEXT

The cluster is ready. Connect an AMQP 0-9-1 client to any node (user guest, password guest):
$(for n in $(all_nodes); do say "  amqp://guest:guest@$reach_host:$(amqp_port "$n")/%2f"; done)

Try next:
  $environment$cli cluster status
  $self kill 1$arguments        (clients of the other nodes continue)
  $self start 1$arguments
  $self down$arguments
Web console: $scheme://$reach_host:$(api_port 1)
Health and metrics: http://$reach_host:$(http_port 1)/health/ready, http://$reach_host:$(http_port 1)/metrics
TEXT
}

command_status() {
  local n pid state running=0 width=$((${#reach_host} + 6))
  printf '%-5s %-8s %-*s %-*s %-*s %-*s %s\n' node process "$width" AMQP "$width" admin "$width" console "$width" metrics state
  for n in $(all_nodes); do
    if pid=$(node_pid "$n"); then
      running=$((running + 1))
      if [ "$(process_state "$pid")" = T ]; then
        state=paused
      else
        state=$(health "$n")
        [ "$state" = ready ] || state="not ready: $(first_problem "$state")"
      fi
    else
      pid=-
      state=stopped
    fi
    printf '%-5s %-8s %-*s %-*s %-*s %-*s %s\n' "$n" "$pid" "$width" "$reach_host:$(amqp_port "$n")" \
      "$width" "$reach_host:$(admin_port "$n")" "$width" "$reach_host:$(api_port "$n")" "$width" "$reach_host:$(http_port "$n")" "$state"
  done
  say "data: $data"
  [ "$running" -gt 0 ] || say "No node is running."
}

command_down() {
  local chosen
  read -ra chosen <<<"$(chosen_nodes | xargs)"
  stop_nodes "${chosen[@]}"
}

stop_nodes() {
  local n running=()
  for n in "$@"; do
    is_running "$n" && running+=("$n")
  done
  if [ ${#running[@]} -eq 0 ]; then
    say "Nothing is running."
    return 0
  fi
  signal_nodes TERM "${running[@]}"
  # A paused node handles the first signal when it resumes.
  signal_nodes CONT "${running[@]}" >/dev/null
  if ! wait_gone 20 "${running[@]}"; then
    say "Not all nodes stopped within 20 s: sending SIGKILL."
    signal_nodes KILL "${running[@]}" >/dev/null
    wait_gone 10 "${running[@]}" || fail "not all nodes ended within 10 s after SIGKILL"
  fi
  for n in "${running[@]}"; do
    rm -f "$(node_dir "$n")/pid"
  done
  say "Stopped node ${running[*]}."
  if [ -d "$data/dist/cache/making" ]; then
    say "A background process still makes the AOT cache for faster starts. It ends by itself, after two minutes on an idle machine."
  fi
}

command_start() {
  local n chosen started=() deadline state
  # An old, unused distribution may have been deleted.
  if [ -n "$dist_file" ] || ! [ -x "$data/dist/bin/quorate-node" ]; then
    choose_distribution
  fi
  read -ra chosen <<<"$(chosen_nodes | xargs)"
  for n in "${chosen[@]}"; do
    if is_running "$n"; then
      say "node $n is running already"
    else
      started+=("$n")
    fi
  done
  [ ${#started[@]} -gt 0 ] || return 0
  check_ports "${started[@]}"
  for n in "${started[@]}"; do
    launch_node "$n"
  done
  if [ -n "$lost" ]; then
    removed+="${lost//,/ } "
    remember_cluster
  fi
  # A node may need the other nodes to become ready, so this waits only for an answer.
  deadline=$((SECONDS + timeout_s))
  for n in "${started[@]}"; do
    until state=$(health "$n") && [ -n "$state" ]; do
      if ! is_running "$n"; then
        show_log_end "$n"
        fail "node $n ended during its start"
      fi
      [ "$SECONDS" -lt "$deadline" ] || fail "node $n does not answer after $timeout_s s; see $(node_log "$n")"
      sleep 0.1
    done
    say "Started node $n (process $(node_pid "$n" || echo gone)): $state"
  done
}

command_add() {
  [ "$nodes" -lt 9 ] || fail "a cluster of this script has 9 nodes at most, removed ones included"
  nodes=$((nodes + 1))
  check_ports "$nodes"
  remember_cluster
  launch_node "$nodes"
  say "Started node $nodes (process $(node_pid "$nodes" || echo gone), log $(node_log "$nodes"))"
  until [ "$(health "$nodes")" = ready ]; do
    is_running "$nodes" || fail "node $nodes ended during its start; see $(node_log "$nodes")"
    [ "$SECONDS" -lt "$timeout_s" ] || fail "node $nodes is not ready after $timeout_s s: $(health "$nodes")"
    sleep 0.2
  done
  say "Clients connect to amqp://guest:guest@$reach_host:$(amqp_port "$nodes")/%2f"
  say "It gets its replicas in the background: $data/dist/bin/quorate node list"
}

command_remove() {
  local n=${numbers[0]}
  # Waits for a dead node too: its data could help if another one fails.
  "$data/dist/bin/quorate" --endpoint "$(admin_endpoints)" node remove "$n" --wait "${timeout_s}s"
  wait_gone "$timeout_s" "$n" || fail "node $n did not end within $timeout_s s"
  removed+="$n "
  remember_cluster
  rm -rf "$(node_dir "$n")"
  say "Removed node $n."
}

command_kill() {
  local chosen n killed=()
  read -ra chosen <<<"$(chosen_nodes | xargs)"
  for n in "${chosen[@]}"; do
    ! is_running "$n" || killed+=("$n")
  done
  signal_nodes KILL "${chosen[@]}"
  [ ${#killed[@]} -gt 0 ] || return 0
  wait_gone 10 "${killed[@]}" || fail "not all nodes ended"
  say "Killed node ${killed[*]}."
}

command_pause() {
  local chosen
  read -ra chosen <<<"$(chosen_nodes | xargs)"
  signal_nodes STOP "${chosen[@]}"
}

command_resume() {
  local chosen
  read -ra chosen <<<"$(chosen_nodes | xargs)"
  signal_nodes CONT "${chosen[@]}"
}

command_logs() {
  local log
  log=$(node_log "${numbers[0]}")
  [ -r "$log" ] || fail "node ${numbers[0]} has no log yet: $log"
  if [ -n "$follow" ]; then
    exec tail -n 100 -F "$log"
  fi
  tail -n 100 "$log"
}

command_wipe() {
  local n
  [ -e "$data/cluster.conf" ] || {
    say "There is no cluster in $data."
    return 0
  }
  read -ra numbers <<<"$(all_nodes | xargs)"
  stop_nodes "${numbers[@]}"
  for n in $(all_nodes); do
    rm -rf "$(node_dir "$n")"
  done
  # Deletes only files of this script.
  rm -rf "$data/dist" "$data/up.lock" "$data/cluster.conf" "$data/cluster.pem"
  rmdir "$data" 2>/dev/null || say "$data has other files, which were not deleted."
  say "Wiped $data."
}
