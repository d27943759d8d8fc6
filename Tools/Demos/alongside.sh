# shellcheck shell=bash disable=SC2154
# Four programs that Conclave did not start share a Redis password, which changes under load. Sourced by Tools/quickstart.

files=Tools/Demos/Alongside rotations=3

# m1 is a host of Tools/rig with Docker, and host1 a Debian of Tools/Fixtures/hosts with systemd.
m1() { Tools/rig on "$base" m1 env -u DOCKER_CONTEXT DOCKER_HOST="unix://$base/m1/engine/engine.sock" "$@"; }
host1() { Tools/Fixtures/hosts on "$base/debian" 1 "$@"; }
# Shows a command with the prompt of the host $1, and runs it there.
typed() {
    echo "$1\$ ${*:2}"
    "$@" || die "that command failed"
}
redis() { REDISCLI_AUTH=$admin m1 redis-cli -h 10.0.0.11 "$@" | tr -d '\r'; }
is_redis_up() { [ "$(redis ping)" = PONG ]; }
refusals() { redis info commandstats | sed -n 's/^cmdstat_auth:.*failed_calls=//p'; }
has_one_password() { [ "$(redis acl getuser app | grep -cxE '[0-9a-f]{64}')" -eq 1 ]; }
# The key under which the consumers note their first login with the password $1.
since() { printf 'since:%.6s' "$(echo "$1" | sha256sum)"; }
all_use() { [ "$(redis zcard "$(since "$1")")" = 4 ]; }
all_known() { [ "$(on m1 grant ps --no-trunc redis | grep -cE 'container |unit ')" -eq 4 ]; }
processes() {
    # shellcheck disable=SC2046
    m1 docker inspect --format '{{.Name}} {{.State.Pid}} {{.State.StartedAt}}' $(m1 docker ps -aq) | sort
    host1 systemctl show --property Id,MainPID,InvocationID --value shop | xargs
}

# Boots Debian with this build's package, and plugs it into the switch of the rig.
start_debian() {
    Tools/package --debug --deb-only --out "$base" >/dev/null && Tools/Fixtures/hosts start "$base/debian" 1 &&
        Tools/Fixtures/hosts on "$base/debian" 0 ip link set p1 netns "$(cat "$base/outside/holder")" &&
        Tools/rig on "$base" outside ip link set p1 master switch up &&
        host1 sh -c 'ip address flush eth0 && ip address add 10.0.0.12/24 dev eth0' &&
        host1 install /dev/stdin /usr/local/bin/busybox </bin/busybox &&
        host1 install -m 644 /dev/stdin /etc/systemd/system/shop.service <$files/shop.service &&
        tar -C $files/image --mode a+rX -c . | host1 tar -x -C / --no-same-owner --no-overwrite-dir &&
        cat "$base"/*.deb | host1 sh -c 'cat >/tmp/conclave.deb && apt-get update &&
            apt-get install --yes --no-install-recommends /tmp/conclave.deb' >"$base/host1.log" 2>&1
}

title "Two hosts: m1 with Docker, Docker Swarm and Redis; host1 with systemd"
# shellcheck disable=SC2034
names="m1 host1"
compose=(docker compose)
docker compose version >/dev/null 2>&1 || { compose=(docker-compose) && need_packages docker-compose; }
need_packages redis-server
[ -d .build/hosts ] || say "making a Debian for host1; the first time takes a few minutes"
start_hosts m1=swarm
start_debian || die "host1 did not start"
(umask 022 && install -D -t "$base/hooks/redis-acl" $files/hooks/*) || die "the hooks could not be installed"
Tools/rig image "$base" client $files/image || die "the image could not be made"
echo 'm1$ conclave-volumes & conclaved --volume-plugin on &   # with the package: volume-plugin = on'
m1 setsid --fork conclave-volumes --state-dir "$base/m1/volumes" >"$base/m1.log" 2>&1 </dev/null
Tools/rig form "$base" --volume-plugin on --hook-dir "$base/hooks" || die "the cluster did not form"
on m1 swarm join-token -q worker | typed host1 conclave swarm join --token - 10.0.0.11 || exit
echo 'm1$ docker swarm init'
m1 docker swarm init --advertise-addr 10.0.0.11 >/dev/null || die "Docker made no swarm"
admin=$(od -An -N16 -tx1 /dev/urandom | tr -d ' \n')
printf 'bind 10.0.0.11\ndir /srv\nsave ""\nrequirepass %s\nuser app on ~* +hincrby +zadd\n' "$admin" |
    m1 setsid --fork redis-server - >"$base/redis.log" 2>&1
wait_for 100 is_redis_up || die "Redis did not start: $(cat "$base/redis.log")"

title "One password, and a grant for both hosts"
typed m1 conclave secret create redis-admin - < <(printf %s "$admin")
typed m1 conclave secret create --generate password:32:lower --hook redis-acl --seed admin=redis-admin redis-password
typed m1 conclave grant create redis --node m1 --node host1 --secret redis-password --verify /usr/local/bin/log-in

title "Four consumers that log in again and again"
typed m1 docker run -d --init --name plain -e CONSUMER=docker-run -v redis:/run/secrets:ro --volume-driver conclave client
typed m1 tail -n 5 $files/compose.yml
typed m1 "${compose[@]}" -f $files/compose.yml -p shop up -d
typed m1 docker service create -d --init --name swarmed -e CONSUMER=swarm --no-resolve-image \
    --mount src=swarmed,dst=/run/secrets,ro,volume-driver=conclave,volume-opt=grant=redis "$(m1 docker images -q --no-trunc client)"
typed host1 conclave grant attach --now redis shop
values=("$(m1 docker exec plain cat /run/secrets/redis-password)")
wait_for 600 all_use "${values[0]}" || die "not all four log in: $(redis hgetall logins | xargs)"
wait_for 200 all_known || die "not all four are known: $(on m1 grant ps redis)"
typed m1 conclave grant ps redis
before=$(processes)

title "$rotations new passwords, each on a canary first"
pace=(--canary 1 --monitor 2s --overlap 1s --wait)
for round in $(seq $rotations); do
    echo "m1\$ conclave secret update --generate password:32:lower ${pace[*]} redis-password"
    on m1 --timeout 120s secret update --generate password:32:lower "${pace[@]}" redis-password >/dev/null || die "the rollout failed"
    values[round]=$(m1 docker exec plain cat /run/secrets/redis-password)
    [ "${values[round]}" != "${values[round - 1]}" ] || die "the password has not changed"
    wait_for 100 all_use "${values[round]}" || die "not all four log in with the new password"
    redis zrange "$(since "${values[round]}")" 0 -1 withscores | xargs -n 2 | awk '
        NR == 1 { first = $2; printf "first used by %s, then by", $1 }
        NR > 1 { printf " %s (+%.1f s)", $1, $2 - first; if ($2 - first < 0.5) early = 1 }
        END { print ""; exit early }' || die "the others did not wait for the canary"
    wait_for 300 has_one_password || die "the old password was not retired"
done
[ "$(refusals)" -eq 0 ] || die "Redis has refused $(refusals) logins"
echo "Redis has refused no login, and knows only the last password"

title "A password that the program can't use"
echo "m1\$ printf 'two words' | conclave secret update ${pace[*]} redis-password"
printf 'two words' | on m1 --timeout 120s secret update "${pace[@]}" redis-password >/dev/null
code=$?
echo "[exit code $code]"
[ $code -eq 11 ] || die "the bad password was not rolled back"
[ "$(refusals)" -eq 1 ] || die "the bad password was tried $(refusals) times, not once"
echo "Redis has seen it once, from the canary's verify"

title "What the consumers saw"
refused=$(for id in $(m1 docker ps -aq); do m1 docker logs "$id" 2>&1; done; host1 journalctl -q -o cat -t start)
[ -z "$refused" ] || die "a login has failed: $refused"
redis hgetall logins | xargs printf '%-10s %5d logins, none refused\n'
[ "$(processes)" = "$before" ] || die "a container or process was replaced: $before, then $(processes)"
printf 'the same containers and processes:\n%s\n' "$before"
found=$(grep -rlsF -D skip -f <(printf '%s\n' "${values[@]}") "$base")
[ -z "$found" ] || die "a password was found on disk: $found"
echo "none of the ${#values[@]} passwords is on either host's disk, Docker's folders included"
m1 docker swarm leave --force >/dev/null
ended
