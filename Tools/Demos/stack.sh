# shellcheck shell=bash disable=SC2154
# The README's main job on one host, with the file and the commands that are read from the README. Sourced by Tools/quickstart.

. Tools/Demos/site.sh
on_host() { Tools/rig on "$base" m1 bash -c "$1"; }

title "A host with Docker, and an image postgres:17 made of Debian's PostgreSQL"
need_packages postgresql
start_hosts m1=docker
make_postgres_image
on_host "docker -H unix://$base/m1/engine/engine.sock tag postgres postgres:17" || die "the image could not be tagged"
Tools/rig daemon "$base" m1 || die "m1 did not start"

title "/srv/shop/compose.yml"
# shellcheck disable=SC2016
sed -n '/^```yaml$/,/^```$/{/^```/!p}' README.md | on_host 'mkdir /srv/shop && tee /srv/shop/compose.yml' ||
    die "the file could not be written"

title "The README's commands for one host"
# The rest of the page needs a second host and a receiver of notifications.
mapfile -t commands < <(sed -n '/^host2\$ /q; s/^host1\$ //p' README.md)
for command in "${commands[@]}"; do
    typed=${command%%    # after a moment}
    shown "$typed"
    [ "$typed" = "$command" ] || wait_for 300 on_host "! $typed | grep -w pending" || die "the rotation did not end"
    on_host "$command" </dev/null || die "the command failed"
done
ended
