# shellcheck shell=bash disable=SC2154
# A deployer, a colleague who reads logs and a CI job work on a site without root, beside a stack of which they get
# nothing. Sourced by Tools/quickstart.

. Tools/Demos/site.sh
canary=canary-$(od -An -N12 -tx1 /dev/urandom | tr -d ' \n')

# Runs the line $2 as the person $1, on a machine that is no node. Its files are in that machine's memory.
quietly_as() {
    # shellcheck disable=SC2016
    outside bash -c 'install -d -o 65534 "/srv/$0" && cd "/srv/$0" && exec setpriv --reuid 65534 --regid 65534 \
        --clear-groups env -i PATH="$PATH" HOME="$PWD" bash -c "$1"' "$@"
}
as() {
    printf '%s$ %s\n' "$1" "$2"
    quietly_as "$@" || die "that failed"
}
refused() {
    local output
    printf '%s$ %s\n' "$1" "$2"
    output=$(quietly_as "$@" 2>&1) && die "that was not refused"
    echo "$output"
    [[ $output != *"$canary"* ]] || die "the neighbour's value was shown"
}
# Adds the user $1 with the further options, and lets it log in.
invite() {
    shown "conclave user add $*"
    on m1 user add "$@" | as "$1" "conclave login" || die "$1 could not log in"
}
login_name() { quietly_as ann 'conclave exec site_app.1 psql -XAt -c "SELECT session_user"'; }

start_site_hosts

title "The neighbour: a stack mail with a secret"
echo "$canary" | show secret create --label conclave.stack.namespace=mail mail_password - || die "secret create failed"
show service create --quiet --label conclave.stack.namespace=mail --name mail_server --secret mail_password --init \
    centos sleep 1d || die "service create failed"

title "The team, in seven commands"
show authority create || die "authority create failed"
show stack allow site --port 443 --driver postgres --certificates || die "stack allow failed"
invite ann --role deploy --stack site
invite bob --role view --stack site --logs
shown "conclave user add ci --role deploy --stack site --key"
on m1 user add ci --role deploy --stack site --key | quietly_as ci 'cat >credential' || die "user add failed"
show user ls

title "Ann deploys the site, and rotates its login"
mount --mkdir -t tmpfs -o size=1m,mode=0700 tmpfs "$site" || die "no memory could be mounted at $site"
cp Tools/Demos/Web/{stack.yml,nginx.conf,index.html,pg_hba.conf} "$site"
make_certificate 1001
use_certificate 1001
for person in ann ci; do tar -C "$site" -c . | quietly_as $person 'tar -x --no-overwrite-dir'; done
umount "$site"
as ann "conclave stack deploy -c stack.yml --wait --timeout 5m site"
as ann "curl --silent --show-error --fail --insecure --max-time 20 https://10.0.0.12/visit"
before=$(login_name)
as ann "conclave secret rotate --wait site_login >/dev/null"
[ "$(login_name)" != "$before" ] || die "the application still has the login $before"
echo "the application's login was $before, and is $(login_name)"

title "The CI job deploys a new release"
# shellcheck disable=SC2016
as ci 'CONCLAVE_CREDENTIAL=$(cat credential) RELEASE=2 conclave stack deploy -c stack.yml --quiet --wait --timeout 5m site'

title "Bob reads logs, and no more"
as bob "conclave logs --tail 2 site_db"
refused bob "conclave exec site_app.1 sh -c set"

title "Ann gets nothing of the neighbour"
as ann "conclave stack ls"
refused ann "conclave exec mail_server.1 cat /run/secrets/mail_password"
refused ann "conclave service update --secret-add mail_password site_app"
refused ann "conclave service update --mount-add type=bind,source=/,target=/host site_app"

title "Who can read what, and who did what"
show secret who-can site_login
show secret who-can --quiet mail_password
! on m1 secret who-can --quiet mail_password | grep -qx 'ann\|bob\|ci' || die "the team can read the neighbour's secret"
shown "conclave audit | grep '\"ann@' | tail -n 3"
on m1 audit | grep '"ann@' | tail -n 3

title "Ann leaves"
show user rm ann || die "user rm failed"
refused ann "conclave stack ls"

title "Removing it all"
show stack rm site mail || die "stack rm failed"
ended
