import Compose
import Model
import Testing

@Test(arguments: [
    "echo reload > /tmp/control", "echo reload >/tmp/control", "touch /tmp/stamp; pkill -HUP -f worker", "a && b",
    "a&&b", "a || b", "cat f | wc", "nginx -t 2>&1", "nginx -t 2>/dev/null", "check </run/secrets/db", "reload &",
    "kill -HUP $(cat /run/pid)", "kill -HUP `cat /run/pid`", #"test -e "$FILE""#, "check ${HOME}/f", "A=1 check",
    "cd /srv", "! grep -q bad f", "check /run/secrets/*.crt", "~/bin/check", "one\ntwo", "grep -q a f; reload",
    "wc -c $FILE", "test -s $CONCLAVE_SECRETS/db && true",
])
func `a command with shell syntax runs in a shell`(line: String) throws {
    #expect(try ReactionCommand.words(of: line) == ["/bin/sh", line.contains("\n") ? "-ec" : "-c", line])
}

@Test(arguments: [
    "nginx -t", "nginx -t\n", "nginx \\\n -t", "grep -q ^key- $CONCLAVE_SECRETS/api", #"cat "${CONCLAVE_CONFIGS}/a""#,
    #"sh -c "x=1; echo $x > f""#, "sh -c 'a | b'", #"perl -e "print $x""#, "grep -qE ^(a|b)$ f", "pkill -f worker.*",
    "curl http://localhost/reload?a=1&b=2", "find /tmp -exec touch {} ;", #"awk "{print $1}" f"#, #"echo a\;b '>' ">""#,
    "env A=1 check", "builtin:certificate",
])
func `a plain command needs no shell`(line: String) throws {
    #expect(try ReactionCommand.words(of: line) == ShellWords(line)?.words)
}

@Test(arguments: [
    ("cat f|wc", "'|' within a word"), ("echo a>f", "'>' within a word"), ("a;b", "';' within a word"),
    ("echo 'a", "not closed"), ("builtin:cert", "builtin:certificate"), ("builtin:certificate a", "no arguments"),
])
func `a command with two interpretations is refused with the cause`(line: String, cause: String) {
    let failure = #expect(throws: Failure.self) { try ReactionCommand.words(of: line) }
    #expect(failure?.why.contains(cause) == true)
}
