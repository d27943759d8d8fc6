"""The cluster's certificate authority, with real clients."""

import shlex

from cluster import booted, expect, need, within
from people import Person

STACK = """
services:
  web:
    x-conclave-process: true
    command: sleep 1d
    x-certificate: {names: [web.example.com, 10.0.0.11], rollout: {monitor: 100ms}}
  old:
    x-conclave-process: true
    command: sh -c 'read line </run/secrets/ca.crt; exec sleep 1d'
    x-certificate: {key_type: rsa, rollout: {monitor: 100ms}}
    x-on-change: none
  brief:
    x-conclave-process: true
    command: sleep 1d
    x-certificate: {lifetime: 15s, rollout: {monitor: 100ms}}
"""
GO = """package main
import ("crypto/tls"; "crypto/x509"; "os")
func main() {
    pair, err := tls.LoadX509KeyPair("tls.crt", "tls.key"); if err != nil { panic(err) }
    leaf, _ := x509.ParseCertificate(pair.Certificate[0])
    roots, others := x509.NewCertPool(), x509.NewCertPool()
    text, _ := os.ReadFile("ca.crt"); roots.AppendCertsFromPEM(text)
    text, _ = os.ReadFile("tls.crt"); others.AppendCertsFromPEM(text)
    if _, err = leaf.Verify(x509.VerifyOptions{DNSName: os.Args[1], Roots: roots, Intermediates: others}); err != nil { panic(err) }
    println(leaf.URIs[0].String())
}
"""
PYTHON = """
import socket, ssl, sys, threading
def context(purpose):
    made = ssl.create_default_context(purpose, cafile="ca.crt")
    made.load_cert_chain("tls.crt", "tls.key")
    made.verify_mode, made.verify_flags = ssl.CERT_REQUIRED, ssl.VERIFY_X509_STRICT
    return made
one, other = socket.socketpair()
threading.Thread(target=lambda: context(ssl.Purpose.CLIENT_AUTH).wrap_socket(one, server_side=True).send(b"x")).start()
assert context(ssl.Purpose.SERVER_AUTH).wrap_socket(other, server_hostname=sys.argv[1]).recv(1)
"""
FIRM = """
new() { openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-384 -nodes -subj /CN=$1 -keyout $1.key -out $1.crt "${@:2}"; }
signs=(-addext keyUsage=critical,keyCertSign,cRLSign) below=(-CA root.crt -CAkey root.key)
new root "${signs[@]}"; new good "${below[@]}" "${signs[@]}"; new leaf "${below[@]}" -addext basicConstraints=CA:FALSE
new narrow "${below[@]}" "${signs[@]}" -addext 'nameConstraints=critical,permitted;DNS:example.org'
openssl req -new -key good.key -subj /CN=ended -addext basicConstraints=critical,CA:TRUE "${signs[@]}" |
    openssl x509 -req -copy_extensions copy -CA root.crt -CAkey root.key -days -1 -out ended.crt
new weak "${below[@]}" "${signs[@]}" -sha1
openssl req -x509 -newkey rsa:1024 -nodes -subj /CN=short -keyout short.key -out short.crt "${below[@]}" "${signs[@]}"
for name in good leaf narrow ended weak short; do cat root.crt $name.crt | sed 's/$/\\r/' >$name.pem; done
openssl pkey -in good.key -aes256 -passout pass:word -out locked.key
"""


def expect_accepted(cluster, service):
    name = service.removeprefix("shop_") + ".shop.conclave.internal"
    copy = f"for file in tls.key tls.crt ca.crt; do conclave exec {service}.1 cat /run/secrets/$file >$file; done"
    verify = f"openssl verify -x509_strict -auth_level 2 -verify_hostname {service} -CAfile ca.crt -untrusted tls.crt tls.crt"
    shown = cluster.must("m1", f"{copy}; {verify}; /usr/bin/python3 -c {shlex.quote(PYTHON)} {name}; ./strict {name}")
    expect(shown.endswith(f"/shop/{service}"), f"OpenSSL, Python and Go accept the certificate of {service}", shown)


def authority():
    """Strict clients accept the chains; the key goes nowhere; bad input changes nothing; a new root waits for its tasks"""
    need("go", "openssl")
    with booted(m1="none") as cluster:

        def refused(line, reason):
            code, output = cluster.run("m1", line)
            expect(code and reason in output, f"{line} is refused: {reason}", output)

        cluster.must(
            "m1", f"echo {shlex.quote(STACK)} >shop.yml; echo {shlex.quote(GO)} >strict.go; go build strict.go; {FIRM}"
        )
        refused("conclave stack deploy -c shop.yml shop", "conclave authority create")
        refused("conclave authority create --cert leaf.pem --key leaf.key", "not an authority's")
        refused("conclave authority create --cert narrow.pem --key narrow.key", "name constraints allow")
        expect(cluster.must("m1", "conclave secret ls -q") == "", "a failed creation leaves no secret")
        cluster.must("m1", "conclave authority create")
        refused("sed 's/key_type: rsa/uid: app/' shop.yml | conclave stack deploy -c - shop", "was not deployed")
        expect("shop_" not in cluster.must("m1", "conclave secret ls"), "a refused deploy leaves no certificate")
        cluster.must("m1", "conclave stack deploy -c shop.yml --wait shop")
        for service in ["shop_web", "shop_old"]:
            expect_accepted(cluster, service)
        refused("sed 's/web.example.com/a..b/' shop.yml | conclave stack deploy -c - shop", "is not a host name")
        for name in ["old.shop.conclave.internal", '"*.shop.conclave.internal"']:
            refused(f"sed 's/web.example.com/{name}/' shop.yml | conclave stack deploy -c - shop", "are reserved")
        for line in [
            "service create --name thief --secret conclave-authority --process true",
            "secret create --driver vault --seed token=conclave-authority thief",
            "secret update --driver '' conclave-authority",
            "secret rm conclave-authority",
        ]:
            refused(f"conclave {line}", "authority")

        ann = Person.invited(cluster, "ann", "--role deploy --stack mail")
        ask = "conclave secret create --driver conclave-certificate --with certificate=mail_crt --driver-opt service="
        ann.is_refused(f"{ask}mail_web mail_key", "--certificates")
        cluster.must("m1", "conclave stack allow mail --certificates")
        ann.is_refused(f"{ask}shop_web mail_key", "--certificate-name shop_web")
        ann.is_refused(f"{ask}mail_web --driver-opt names=web mail_key", "--certificate-name web")
        ann.is_refused("conclave secret create --driver acme mail_key", "only an administrator")
        ann.must(f"{ask}mail_web mail_key")
        cluster.must("m1", "conclave stack allow mail --certificate-name smtp --host-programs")
        ann.must(f"{ask}mail_web --driver-opt names=smtp mail_smtp".replace("mail_crt", "mail_smtp_crt"))
        cluster.must("m1", "conclave stack disallow mail --certificate-name smtp")
        ann.is_refused(
            "conclave service create --name mail_web --secret mail_smtp --process sleep 1d", "--certificate-name smtp"
        )
        before = ann.must("conclave authority bundle")

        for files, reason in [
            ("leaf.pem --key leaf.key", "not an authority's"),
            ("ended.pem --key good.key", "expired on"),
            ("good.pem --key leaf.key", "does not belong"),
            ("good.crt --key good.key", "does not end in a root"),
            ("good.pem --key locked.key", "passphrase"),
            ("narrow.pem --key narrow.key", "does not allow"),
            ("weak.pem --key weak.key", "digest algorithm too weak"),
            ("short.pem --key short.key", "key too weak"),
        ]:
            refused(f"conclave authority rotate --cert {files}", reason)
        expect(ann.must("conclave authority bundle") == before, "the root stays")
        refused("conclave service create --name thief --secret conclave-authority-import --process true", "authority")
        refused("conclave authority rotate --cert good.pem --key good.key --timeout 3s", "the cluster keeps waiting")
        # Before its task is the reason, the service waits for a new RSA key, which takes any time.
        held = "conclave authority status | grep -E 'shop_old: task shop_old.1 (is not notified|has not read)'"
        within(90, "the root waits for the task that is not notified", lambda: cluster.run("m1", held)[0])
        refused("conclave authority continue --timeout 3s", "shop_old: task shop_old.1")
        shown = cluster.must("m1", "conclave exec shop_web.1 cat /run/secrets/tls.crt | openssl x509 -noout -issuer")
        expect("Conclave root" in shown, "nothing is issued anew while a task trusts only the old root", shown)
        cluster.control("daemon", "m1")
        cluster.must("m1", "conclave authority continue --without shop_old")
        expect_accepted(cluster, "shop_web")
        cluster.must("m1", "cmp ca.crt root.crt; conclave authority bundle | cmp - root.crt")

        version = "conclave secret inspect -f '{{.CurrentVersion}}' shop_brief.tls.crt"
        last = cluster.must("m1", version)
        within(20, "a certificate is renewed by itself", lambda: cluster.must("m1", version) == last)
        code, found = cluster.run("m1", f"grep -rlF -e 'PRIVATE KEY' -e $(sed -n 2p good.key) {cluster.folder}/m1")
        expect(code and "state" not in found, "no key is on the disk", found)


def authority_doubts():
    """A chain that only some clients refuse gets a warning; constraints that leave out a domain name stop no certificate"""
    need("openssl")
    with booted(m1="none") as cluster:
        chains = """
            new plain; new lax -CA plain.crt -CAkey plain.key "${signs[@]}"; cat plain.crt >>lax.crt
            new rare "${below[@]}" "${signs[@]}" -pkeyopt ec_paramgen_curve:secp256k1; cat root.crt >>rare.crt
            new listing "${below[@]}" "${signs[@]}" -addext 'nameConstraints=permitted;DNS:shop_web,permitted;DNS:shop_db,permitted;DNS:web.shop.conclave.internal'
            cat root.crt >>listing.crt
        """
        cluster.must("m1", FIRM + chains)
        for verb, name, doubt in [("create", "lax", "Python from 3.13"), ("rotate", "rare", "such as Go")]:
            said = cluster.must("m1", f"conclave authority {verb} --cert {name}.crt --key {name}.key")
            expect(doubt in said, f"authority {verb} warns of the chain {name}", said)

        def certify(name):
            options = f"--driver conclave-certificate --driver-opt service={name} --with certificate={name}.crt"
            return cluster.must("m1", f"conclave secret create {options} {name}.key")

        certify("shop_web")
        said = cluster.must("m1", "conclave authority rotate --cert listing.crt --key listing.key")
        expect("refuse" not in said and not cluster.problems(), "a sound chain gets no warning", said)
        said = certify("shop_db")
        expect("lacks db.shop.conclave.internal" in said, "a certificate is issued without a forbidden name", said)


def authority_node_down():
    """A new root waits for a node that is down, whose tasks run on"""
    need("openssl")
    with booted(m1="none", w1="none") as cluster:
        service = "x-conclave-process: true, command: sleep 1d, deploy: {mode: global}"
        stack = f"services: {{web: {{{service}, x-certificate: {{rollout: {{monitor: 100ms}}}}}}}}"
        cluster.must("m1", f"conclave authority create; echo '{stack}' | conclave stack deploy -c - --wait shop")
        cluster.control("kill", "w1")
        cluster.await_problem("node-down", "w1")
        code, output = cluster.run("m1", "conclave authority rotate --timeout 10s")
        expect(code and "on w1, which is down" in output, "the command names the node", output)
        expect("step 1 of 3" in cluster.must("m1", "conclave authority status"), "nothing is issued anew")
        cluster.control("daemon", "w1")
        cluster.must("m1", "conclave authority continue")
