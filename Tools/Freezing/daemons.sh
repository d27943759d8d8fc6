# shellcheck shell=bash
# Runs the daemons of a cluster that is being frozen, in /mnt; sourced, not run. The caller sets `bin` to the folder with
# the programs, and `names` to the nodes. They listen on 127.0.0.1, from port 7401 on.
# shellcheck disable=SC2154

# By node: the daemon's process ID; its program, if not that of `bin`; and its container engine, if it has one.
declare -A daemons programs engines

on() { node=$1; shift; "$bin/conclave" --host "/mnt/$node/control.sock" "$@"; }
await() {
    for _ in $(seq $((300 * ${CONCLAVE_TIME_SCALE:-1}))); do "$@" >/dev/null 2>&1 && return; sleep 0.1; done
    fail "never true: $*"
}
start() {
    port=7400
    for name in $names; do
        port=$((port + 1))
        mkdir -p "$name"
        "${programs[$name]:-$bin/conclaved}" --name "$name" --listen 127.0.0.1:$port --state-dir "/mnt/$name/state" \
            --run-dir "/mnt/$name/run" --socket "/mnt/$name/control.sock" --engine "${engines[$name]:-none}" \
            >>"$name.out" 2>>"$name.log" &
        daemons[$name]=$!
        await on "$name" status --local
    done
}
stop() { kill "${daemons[@]}" && wait "${daemons[@]}"; }
halt() { kill "${daemons[$1]}" && wait "${daemons[$1]}"; unset "daemons[$1]"; }

# Joins m2 and m3 as managers, and w1 as a worker, to the cluster of m1.
form() {
    on m1 swarm init >/dev/null 2>&1
    for name in m2 m3; do on m1 swarm join-token -q manager | on $name swarm join --token - 127.0.0.1:7401; done
    on m1 swarm join-token -q worker | on w1 swarm join --token - 127.0.0.1:7401
}

# Writes backup.key, and cluster.backup with m1's state.
back_up() {
    "$bin/conclave" backup keygen backup.key >backup.public 2>/dev/null
    on m1 backup create --to "$(grep -o 'CNCLB-1-p-[^ ]*' backup.public)" cluster.backup
}

# Packs the state directories, and any further files, into the archive $1.
pack() { tar -czf "$1" --exclude=logs --exclude=passwd --exclude=group ./*/state "${@:2}"; }
