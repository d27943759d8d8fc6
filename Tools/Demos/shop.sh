# shellcheck shell=bash
# What the demos of rotation and of Vault share: PostgreSQL, and the service `shop`, which logs in with the secrets `db`
# and `db-user`. Sourced by them.
: "${base:?}" "${via:?}"

tasks=4
# shellcheck disable=SC2034
slots=$(seq $tasks)

# ---- Services -----------------------------------------------------------------------------------------------------

all_run() { [ "$(on "$via" service ps "$1" --format '{{.CurrentState}}' | grep -c '^Running')" -eq $tasks ]; }
# Every task that a service has had, with its process ID.
pids() { on "$via" service ps "$1" --format '{{.Name}}={{.Pid}}' | sort | xargs; }
same_pids() {
    [ "$(pids "$1")" = "$2" ] || die "the processes of $1 are not the same: $2, then $(pids "$1")"
    all_run "$1" || die "not every task of $1 runs"
    for task in $2; do [ -d "/proc/${task#*=}" ] || die "the process of $task has ended"; done
    echo "the same processes: $2"
}
# Like `show`, but quotes the arguments that a shell would need quoted.
show_quoted() {
    printf '$ conclave'
    for word in "$@"; do
        case $word in *[\ \$\{]*) printf " '%s'" "$word" ;; *) printf ' %s' "$word" ;; esac
    done
    echo
    on "$via" "$@"
}
create_service() {
    show_quoted service create --detach --name "$1" --replicas $tasks "${@:2}" || die "service create failed"
    wait_for 300 all_run "$1" || { on "$via" service ps --no-trunc "$1"; on "$via" logs "$1"; die "$1 did not start"; }
}

# ---- PostgreSQL ---------------------------------------------------------------------------------------------------

pg_bin=$(printf '%s\n' /usr/lib/postgresql/*/bin | sort -V | tail -n 1)
pg_port=17432
as_postgres=(setpriv --reuid postgres --regid postgres --clear-groups env -C /)
admin_password=$(od -An -N16 -tx1 /dev/urandom | tr -d ' \n')
# The logins of all versions stay in this shell's memory, to try each of them once it is retired.
users=() passwords=()

# Without setsid, \password would ask on the terminal.
sql() { setsid --wait "$pg_bin/psql" -XqAt -v ON_ERROR_STOP=1 -h "$base/postgres" -p $pg_port -U postgres "$@"; }
# Logs in with version $1. The database is not the tasks', so the server's log tells the two apart.
log_in() { PGUSER=${users[$1]} PGPASSWORD=${passwords[$1]} "$pg_bin/psql" -Xqw -h 127.0.0.1 -p $pg_port -d postgres -c '' 2>&1; }
# The number of lines that the server has logged about the database $1 and that begin with $2.
logged() { grep -c "^\[$1\] $2" "$base/postgres.log"; }
logins() { sql -c "SELECT rolname FROM pg_roles WHERE rolname !~ '^(pg_.*|postgres|rotator|app)\$'" | xargs; }
logins_are() { [ "$(logins)" = "$1" ]; }

start_postgres() {
    # Logins through the socket need no password: only the server and root can enter its folder.
    install -d -o postgres -g postgres -m 0700 "$base/postgres"
    "${as_postgres[@]}" "$pg_bin/initdb" --no-sync --no-locale --auth-local trust --auth-host scram-sha-256 \
        "$base/postgres/data" >"$base/postgres.log" 2>&1 || die "initdb failed: $(tail "$base/postgres.log")"
    # Every statement is logged, so that a password in a statement would be found.
    "${as_postgres[@]}" "$pg_bin/postgres" -D "$base/postgres/data" -h 127.0.0.1 -p $pg_port -k "$base/postgres" -F \
        -c log_connections=on -c log_statement=all -c log_line_prefix='[%d] ' >>"$base/postgres.log" 2>&1 </dev/null &
    echo $! >"$base/postgres.pid"
    disown
    wait_for 200 sql -c '' || die "PostgreSQL did not start: $(tail "$base/postgres.log")"
    shown "postgres -D $base/postgres/data -h 127.0.0.1 -p $pg_port &   # $("$pg_bin/postgres" --version)"
    answer=$(printf '%s\n' "$admin_password" "$admin_password" | sql -c 'CREATE ROLE rotator LOGIN CREATEROLE' \
        -c '\password rotator' -c 'CREATE ROLE app ADMIN rotator' -c 'CREATE DATABASE shop OWNER app' -c '\connect shop' \
        -c 'SET ROLE app; CREATE TABLE logins (slot int, role text); CREATE TABLE load AS SELECT true AS going' 2>&1) ||
        die "the database could not be made: $answer"
}

# ---- The load -----------------------------------------------------------------------------------------------------

all_use() { [ "$(sql -d shop -c "SELECT count(DISTINCT slot) FROM logins WHERE role = '$1'")" -eq $tasks ]; }
all_finished() { [ "$(on "$via" logs --raw shop | grep -c '^finished$')" -eq $tasks ]; }

# Notes the tasks' present login as version $1, and waits until all of them have used it.
take_login() {
    users[$1]=$(on "$via" exec shop.1 cat /run/secrets/db-user) || die "exec failed"
    passwords[$1]=$(on "$via" exec shop.1 cat /run/secrets/db) || die "exec failed"
    wait_for 100 all_use "${users[$1]}" || { on "$via" logs --tail 5 shop; die "not every task logs in with version $1"; }
    answer=$(log_in "$1") || die "version $1 is refused: $answer"
}

expect_retired() {
    answer=$(log_in "$1") && die "version $1 is retired, but PostgreSQL accepts it"
    [[ $answer == *"password authentication failed"* ]] || die "version $1 fails for another reason: $answer"
}

# Each task pauses for $1 seconds between two logins.
start_shop() {
    title "$tasks tasks that log in again and again"
    show config create client.sh Tools/Demos/Rotation/client.sh || die "config create failed"
    create_service shop --secret db --secret db-user --config client.sh --env 'SLOT={{.Task.Slot}}' --env "PAUSE=$1" \
        --env "PATH=$pg_bin:/usr/bin:/bin" --env PGHOST=127.0.0.1 --env PGPORT=$pg_port --env PGDATABASE=shop \
        --process -- /bin/sh /run/configs/client.sh
    before=$(pids shop)
    take_login 1
}

# Ends the load, checks its counts, looks for the passwords on the disk, and removes `db`.
end_shop() {
    sql -d shop -c 'UPDATE load SET going = false'
    show secret history db
    show secret usage db

    title "The logins, as the tasks and the server have counted them"
    wait_for 200 all_finished || die "the load did not end"
    output=$(on "$via" logs --raw shop) || die "logs failed"
    accepted=$(echo "$output" | grep -c '^accepted ') refused=$(echo "$output" | grep -c '^refused ')
    authorized=$(logged shop 'LOG:  connection authorized: user=app_.*application_name=psql')
    failed=$(logged shop '\(FATAL\|ERROR\):') tried=$(logged postgres 'FATAL:  password authentication failed')
    rows=$(sql -d shop -c 'SELECT count(*) FROM logins') used=$(sql -d shop -c 'SELECT count(DISTINCT role) FROM logins')
    echo "the tasks:  $accepted accepted, $refused refused"
    echo "the server: $authorized accepted, $failed refused; $rows rows written by $used logins"
    [ "$refused" -eq 0 ] || die "a task's login was refused: $(echo "$output" | grep -m 3 '^refused ')"
    [ "$failed" -eq 0 ] || die "the server refused a task: $(grep -m 3 '^\[shop\] \(FATAL\|ERROR\)' "$base/postgres.log")"
    ((accepted == authorized && accepted == rows)) || die "the counts of logins differ"
    [ "$used" -eq ${#users[@]} ] || die "the tasks used $used logins for ${#users[@]} versions"
    [ "$tried" -eq $((used - 1)) ] || die "the server logged $tried refusals of $((used - 1)) retired passwords"
    echo "retired passwords, tried on purpose: $((used - 1)), of which the server refused $tried"
    logins_are "${users[-1]}" || die "other logins than the current one are left: $(logins)"
    echo "the only login left: ${users[-1]}"
    same_pids shop "$before"

    found=$(printf '%s\n' "$admin_password" "${passwords[@]}" | files_containing "$base"/*/state "$base"/*.log "$base/postgres/data")
    [ -z "$found" ] || die "a password was found on disk: $found"
    echo "$output" | grep -qFf <(printf '%s\n' "${passwords[@]}") && die "a password was found in the tasks' output"
    echo "none of the ${#passwords[@]} passwords is in a state directory, a log or PostgreSQL's files"

    title "Removing the secret removes its last login"
    show service rm shop || die "service rm failed"
    shown "conclave secret rm db"
    wait_for 200 on "$via" secret rm db || die "db could not be removed: $(on "$via" secret rm db 2>&1)"
    logins_are '' || die "logins are left: $(logins)"
    echo "PostgreSQL has no login of the application left"
}
