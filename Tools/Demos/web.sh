# shellcheck shell=bash disable=SC2154
# A site of nginx, an application and PostgreSQL on three hosts: from a compose file with a .env to a login that rotates,
# and changed under load. Sourced by Tools/quickstart.

. Tools/Demos/site.sh
addresses=(10.0.0.11 10.0.0.12 10.0.0.13)

deploy() {
    (cd "$site" && show stack deploy -c stack.yml --wait --timeout 5m site) ||
        { on m1 stack ps --no-trunc site; on m1 logs --tail 5 site_nginx; die "stack deploy failed"; }
}
logins() { on m1 exec site_db.1 psql -XAt -U site -c "SELECT rolname FROM pg_roles WHERE rolname LIKE 'site\\_%'"; }
has_other_login() { [[ $(logins) =~ ^site_[a-z0-9]+$ && ${BASH_REMATCH[0]} != "$1" ]]; }
count_visits() { on m1 service run site_app psql -XAt -c "SELECT count(*) FROM visits WHERE client = '203.0.113.7'"; }
client_certificate() {
    on m1 exec site_app.1 psql -XAt -c "SELECT client_dn, client_serial, issuer_dn FROM pg_stat_ssl WHERE pid = pg_backend_pid()"
}
placement() { on m1 stack ps --filter desired-state=running --format '{{.Name}} {{.Node}} {{.CurrentState}}' site; }
is_drained() { ! on m1 node ps w2 | grep -q Running && [ "$(placement | grep -c ' Running')" -eq 5 ]; }

# Whether the last 30 requests since the line $1 of the client's report had the serial number $2 and the release $3.
is_settled() { [ "$(tail -n "+$(($1 + 1))" "$base/requests" | tail -n 30 | grep -c "^ok [^ ]* $2 $3 ")" -eq 30 ]; }
# Waits until the client sees only the serial number $1 and the release $2, and reports the requests so far.
expect_served() {
    wait_for 600 is_settled "$(wc -l <"$base/requests")" "$1" "$2" ||
        die "the client does not see certificate $1 and release $2: $(tail -n 3 "$base/requests")"
    if grep -q '^failed' "$base/requests"; then die "requests failed: $(grep -m 5 '^failed' "$base/requests")"; fi
    echo "the client sees certificate $1 and release $2; $(wc -l <"$base/requests") requests so far, none failed"
}

start_site_hosts

title "An ordinary compose file, with a password in its .env"
# The keys and the password are made in memory.
mount --mkdir -t tmpfs -o size=1m,mode=0700 tmpfs "$site" || die "no memory could be mounted at $site"
cp Tools/Demos/Web/{compose.yml,stack.yml,nginx.conf,index.html,pg_hba.conf} "$site"
echo "DB_PASSWORD=$(openssl rand -hex 16)" >"$site/.env"
make_certificate 1001
make_certificate 1002
# The hosts have mount namespaces of their own, and do not see that memory.
cp "$site/trusted" "$base/trusted"
use_certificate 1001
shown "cat compose.yml"
cat "$site/compose.yml"
(cd "$site" && show stack secure --yes -c compose.yml site) || die "stack secure failed"
shown "rm .env compose.yml"
rm "$site"/{.env,compose.yml}

title "One file with the database, the migration, the application, its login and their certificates"
show authority create || die "authority create failed"
shown "diff compose.secure.yml stack.yml"
diff "$site"/{compose.secure.yml,stack.yml}
deploy
show stack services site
placement

title "A client outside reaches it at every node"
for address in "${addresses[@]}" '[fd00::11]'; do
    shown "curl --insecure https://$address/ https://$address/visit"
    outside curl --silent --show-error --fail-early --fail --globoff --noproxy '*' --insecure --max-time 20 \
        "https://$address/" "https://$address/visit" || die "$address does not answer"
done

title "Steady load at all three nodes"
outside python3 -B Tools/Demos/Web/load.py "$base/trusted" "$base/stop" "${addresses[@]}" >"$base/requests" &
load=$!
# The cleanup waits for its own jobs, and this one ends with its host.
disown
expect_served 1001 1

title "A new certificate, in the same containers"
before=$(on m1 service ps --quiet site_nginx)
use_certificate 1002
deploy
expect_served 1002 1
[ "$before" = "$(on m1 service ps --quiet site_nginx)" ] || die "a task of nginx was replaced"

title "A new login; the old one is dropped"
before=$(logins)
shown "conclave secret rotate --wait site_login"
on m1 secret rotate --wait site_login >/dev/null || die "the rotation failed"
wait_for 300 has_other_login "$before" || die "the database has the logins $(logins)"
echo "the database's login was $before, and is $(logins)"
expect_served 1002 1

title "New certificates for the application and the database, and then a new root"
before=$(client_certificate)
for service in db app; do show secret rotate --wait "site_$service.tls.key" >/dev/null || die "the renewal failed"; done
[ "$(client_certificate)" != "$before" ] || die "the application still shows its old certificate"
show authority rotate || die "authority rotate failed"
echo "the database saw $before, and sees $(client_certificate)"
[[ $(client_certificate) == *"root 2"* && $(on m1 authority bundle | grep -c BEGIN) = 1 ]] || die "the old root is still in use"
expect_served 1002 1

title "A new release of the application, after its migration"
shown "export RELEASE=2"
export RELEASE=2
deploy
expect_served 1002 2

title "A release whose migration fails: the old one serves on"
shown "export RELEASE=3"
(cd "$site" && RELEASE=3 show stack deploy -c stack.yml --quiet --wait --timeout 5m site) && die "the deploy went through"
on m1 status | grep -F 'keeps its old version' || die "status does not say so"
expect_served 1002 2
shown "export RELEASE=2"
deploy

title "A node is drained, and still answers"
placement | grep -q ' w2 ' || die "w2 has no task"
show node update --availability drain w2 || die "node update failed"
wait_for 600 is_drained || { placement; die "the tasks of w2 did not move"; }
placement
expect_served 1002 2

title "The requests, as the client and the database have counted them"
touch "$base/stop"
tail --pid "$load" -s 0.1 -f /dev/null
sent=$(wc -l <"$base/requests") answered=$(grep -c '^ok .* 203\.0\.113\.7$' "$base/requests")
cut -d ' ' -f 1,2 "$base/requests" | sort | uniq -c
stored=$(count_visits)
echo "the client: $sent sent, $answered answered; the database: $stored visits from 203.0.113.7, with curl's three"
[ "$sent" -eq "$answered" ] || die "a request failed, or nginx saw another address"
[ "$stored" -eq $((sent + 3)) ] || die "the counts differ"

title "The stack is removed and deployed again, and finds its data"
show stack rm site || die "stack rm failed"
deploy
[ "$(count_visits)" = "$stored" ] || die "the visits are gone"
echo "the database still has $stored visits"

title "Removing it all"
show stack rm site || die "stack rm failed"
umount "$site"
ended
