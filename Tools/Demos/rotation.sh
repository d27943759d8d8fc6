# Rotation with real programs: PostgreSQL's password, then nginx's certificate. Sourced by Tools/quickstart, once the
# cluster stands.

. Tools/Demos/shop.sh
rotations=20

# ---- PostgreSQL ---------------------------------------------------------------------------------------------------

# Whether version $1 is the only one in the history whose credential is not retired.
only_prepared() {
    [ "$(on m1 secret history db --format '{{.Number}} {{.Credential}}' | grep -v ' retired$')" = "$1 prepared" ]
}

title "PostgreSQL, and one command that gives each version of a secret its own login"
start_postgres
shown "echo … | conclave secret create pg-admin -"
echo "$admin_password" | on m1 secret create pg-admin - || die "secret create failed"
show secret create --driver postgres --driver-opt host=127.0.0.1 --driver-opt port=$pg_port --driver-opt database=shop \
    --driver-opt role=app --driver-opt admin=rotator --seed password=pg-admin --with username=db-user \
    --rotate-every 30d --overlap 2s --monitor 200ms db || die "secret create failed"
show secret ls
start_shop 0.05

title "$rotations new logins, without waiting 30 days"
shown "conclave secret rotate --wait db   # $rotations times"
for version in $(seq 2 $((rotations + 1))); do
    begin=$(date +%s%N) old=$((version - 1))
    progress=$(on m1 --timeout 60s secret rotate --wait db 2>&1) || die "the rollout of version $version failed: $progress"
    took=$((($(date +%s%N) - begin) / 1000000))
    take_login "$version"
    wait_for 200 only_prepared "$version" || { on m1 secret history db; die "version $old was not retired"; }
    expect_retired $old
    printf 'v%-2d rolled out in %4d ms%s; every task logs in as %s; v%d is retired, and refused\n' \
        "$version" $took "$unoptimised" "${users[version]}" $old
done
end_shop

# ---- nginx --------------------------------------------------------------------------------------------------------

tls=$base/tls
# The port in Tools/Demos/Rotation/nginx.conf. The kernel gives each connection to one of the tasks.
port=17443

# Makes $1.crt with the serial number $2, and its key $1.key.
make_certificate() {
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 365 -subj /CN=localhost \
        -set_serial "0x$2" -out "$tls/$1.crt" -keyout "$tls/$1.key" 2>/dev/null
}
# The serial number that a client is shown, or `failed`.
served() {
    serial=$(timeout 10 openssl s_client -no-CAfile -no-CAstore -connect 127.0.0.1:$port </dev/null 2>/dev/null |
        openssl x509 -noout -serial 2>/dev/null) || serial=failed
    echo "${serial#serial=}"
}
# So many connections miss a given one of four tasks three times in a thousand.
connections=20
all_serve() { for _ in $(seq $connections); do [ "$(served)" = "$1" ] || return 1; done; }
# The secrets folder of the task in slot $1, as that task sees it.
secrets_of() { echo "/proc/$(echo "$before" | xargs -n 1 | sed -n "s/^web\.$1=//p")/root/run/secrets/"; }
# Checks that every task has the pair $1, and that clients are shown its serial number $2.
expect_served() {
    for slot in $slots; do
        for kind in crt key; do
            cmp -s "$(secrets_of "$slot")site.$kind" "$tls/$1.$kind" || die "site.$kind of web.$slot is not $1.$kind"
        done
    done
    wait_for 50 all_serve "$2" || die "not every task serves $2: $(for _ in $slots; do served; done | xargs)"
    shown "openssl s_client -connect 127.0.0.1:$port | openssl x509 -noout -serial   # $connections times"
    echo "serial=$2"
}

has_one_generation() { [ "$(compgen -G "$(secrets_of "$1")..g*" | wc -l)" -eq 1 ]; }

# Runs `conclave secret` while a client connects again and again, and the kernel reports every change in the tasks'
# secrets folders. Sets `code`, and leaves the files `progress`, `complaint`, `handshakes` and `changes`.
watched() {
    # The wiping of a replaced generation would look like a change.
    for slot in $slots; do wait_for 200 has_one_generation "$slot" || die "web.$slot keeps an old generation"; done
    : >"$base/inotifywait.log"
    # shellcheck disable=SC2046
    inotifywait -m -e create,moved_to --format '%w%f' $(for slot in $slots; do secrets_of "$slot"; done) \
        >"$base/changes" 2>"$base/inotifywait.log" </dev/null &
    echo $! >"$base/inotifywait.pid"
    disown
    wait_for 100 grep -q established "$base/inotifywait.log" || die "inotifywait: $(cat "$base/inotifywait.log")"
    shown "conclave secret $* >progress"
    (cd "$tls" && on m1 --timeout 60s secret "$@") >"$base/progress" 2>"$base/complaint" &
    update=$!
    # The watch goes on for a while after the command, so that a late change is seen too.
    rounds_after=10
    while kill -0 $update 2>/dev/null || ((rounds_after-- > 0)); do served; done >"$base/handshakes"
    wait $update
    code=$?
    stop_helper inotifywait TERM
    cat "$base/complaint"
    printf '[exit code %d]\n' $code
}
# Checks that the client was shown only serial numbers that match $1, and that no handshake failed.
expect_handshakes() {
    seen=$(sort "$base/handshakes" | uniq -c | awk '{printf "%s%d × %s", (NR > 1 ? ", " : ""), $1, $2}')
    grep -qvxE "$1" "$base/handshakes" && die "a handshake failed or showed a wrong certificate: $seen"
    echo "the client's handshakes meanwhile: $seen; none failed"
}
# How often the files of the task in slot $1 were swapped; they are links through `..data`, which one rename replaces.
swaps() { grep -cxF "$(secrets_of "$1")..data" "$base/changes"; }

# Checks that the watched command took the tasks from the serial number $1 to the pair $2, whose number is $3.
expect_taken() {
    [ $code -eq 0 ] || die "the rollout of $2.crt failed"
    expect_handshakes "$1|$3"
    # This also shows that the watch notices a swap, which `expect_refused` relies on.
    for slot in $slots; do
        [ "$(swaps "$slot")" -eq 1 ] || die "the files of web.$slot were swapped $(swaps "$slot") times, not once"
    done
    echo "each task got the certificate and the key by one rename"
    expect_served "$2" "$3"
    [ "$(on m1 secret usage site.crt --format '{{.Stage}}' | grep -cx notified)" -eq $tasks ] ||
        die "the ledger does not show every task as notified"
    same_pids web "$before"
}
rotate_to() {
    printf 'secrets:\n  site.crt: %s.crt\n  site.key: %s.key\n' "$1" "$1" >"$tls/set.yaml"
    shown "cat set.yaml"
    cat "$tls/set.yaml"
    watched update -f set.yaml --canary 1 --monitor 1s --wait
}

# Offers the file $2 as the secret $1. The canary must refuse it with nginx's words $3, and no other task may get it.
expect_refused() {
    watched update --canary 1 --monitor 1s --wait "$1" "$2"
    [ $code -eq 11 ] || die "the exit code is $code, not 11"
    canary=$(sed -n "s/.*why: task web\.\([0-9]*\) on .*: verify failed: .*$3.*/\1/p" "$base/complaint")
    [ -n "$canary" ] || die "the command does not say which task refused $2, and why"
    expect_handshakes 1002
    for slot in $slots; do
        changes=$(grep -F "$(secrets_of "$slot")" "$base/changes")
        if [ "$slot" = "$canary" ]; then
            [ -n "$changes" ] && [ "$(swaps "$slot")" -eq 0 ] && has_one_generation "$slot" ||
                die "the canary web.$slot did not stage and drop $2: $changes"
        else
            [ -z "$changes" ] || die "web.$slot is not the canary, but its secrets folder changed: $changes"
        fi
    done
    echo "only nginx -t in web.$canary saw $2; no task's files were swapped"
}

title "nginx with a certificate, $tasks tasks"
# The keys are made in memory.
mkdir "$tls" && mount -t tmpfs -o size=1m,mode=0700 tmpfs "$tls" || die "no memory could be mounted at $tls"
make_certificate first 1001 && make_certificate second 1002 && make_certificate third 1003 || die "openssl failed"
(cd "$tls" && show secret create site.crt first.crt && show secret create site.key first.key) ||
    die "secret create failed"
install -m 0644 Tools/Demos/Rotation/nginx.conf "$base/nginx.conf"
shown "grep ssl $base/nginx.conf"
grep ssl "$base/nginx.conf"
create_service web --secret site.crt --secret site.key --verify 'nginx -t' --on-change signal:HUP \
    --mount "type=bind,source=$base/nginx.conf,target=/etc/nginx/nginx.conf,readonly" --process -- nginx
before=$(pids web)
expect_served first 1001

title "A new certificate and its key, by SIGHUP"
rotate_to second
expect_taken 1001 second 1002
show secret usage site.crt

title "Garbage as the certificate"
echo garbage >"$tls/garbage.crt"
expect_refused site.crt garbage.crt 'no start line'
show secret usage --nodes site.crt
holders=$(on m1 secret usage --nodes site.crt --format '{{.Node}} {{.Versions}}' | awk '/v3$/ {print $1}' | xargs)
[ "$holders" = "$(on m1 service ps web --format '{{.Name}} {{.Node}}' | sed -n "s/^web\.$canary //p")" ] ||
    die "the garbage was sent to these nodes, not only to the canary's: $holders"

title "A certificate that is cut short"
head -c 300 "$tls/third.crt" >"$tls/cut.crt"
expect_refused site.crt cut.crt 'bad end line'

title "A key that does not belong to the certificate"
expect_refused site.key third.key 'key values mismatch'
expect_served second 1002

title "The next good pair"
rotate_to third
expect_taken 1002 third 1003

title "The way back, for both"
watched rollback --set --monitor 1s --wait site.crt
expect_taken 1003 second 1002
show secret history site.crt

title "Removing it all"
show service rm web || die "service rm failed"
for secret in pg-admin site.crt site.key; do
    shown "conclave secret rm $secret"
    wait_for 200 on m1 secret rm $secret || die "$secret could not be removed: $(on m1 secret rm $secret 2>&1)"
done
ended
