#!/usr/bin/python3
"""A stand-in for lego 5, which neither Debian nor conda-forge has. Its rules come from lego's documentation and source.

It is its own authority: /run/accounts has a line for each account, with the digest of its key.
"""

import argparse
import hashlib
import json
import os
import subprocess
import sys
from pathlib import Path

ACCOUNTS = Path("/run/accounts")
COMMON = "path server email key-type"
# The flags of each command, with and without a value.
COMMANDS = {
    "run": ("dns domains dns.resolvers", "accept-tos dns.propagation.disable-ans dns.propagation.disable-rns"),
    "accounts register": ("", "accept-tos"),
    "accounts keyrollover": ("private-key", ""),
}


def log(level, message, **more):
    entry = {"level": level, "msg": message, **more}
    print(json.dumps(entry) if os.environ.get("LEGO_LOG_FORMAT") == "json" else entry)


def fail(error):
    log("ERROR", "Error", error=error)
    sys.exit(1)


def digest(key):
    return hashlib.sha256(key.read_bytes()).hexdigest()


def parse():
    command = " ".join(word for word in sys.argv[1:3] if not word.startswith("-"))
    if command not in COMMANDS or sys.argv[1].startswith("-"):
        fail("flag provided but not defined")
    parser = argparse.ArgumentParser(allow_abbrev=False)
    for name in f"{COMMON} {COMMANDS[command][0]}".split():
        parser.add_argument(f"--{name}")
    for name in COMMANDS[command][1].split():
        parser.add_argument(f"--{name}", action="store_true")
    return command, parser.parse_args(sys.argv[1 + len(command.split()) :])


def open_account(flags):
    """Returns the path of the account's key."""
    folder = Path(flags.path, "accounts", flags.server.split("/")[2].replace(":", "_"), flags.email)
    key, file = folder / f"{flags.email}.key", folder / "account.json"
    if not file.exists() or not key.exists():
        # Without the account's file, a key that is there does not count.
        folder.mkdir(parents=True, exist_ok=True)
        key.write_bytes(os.urandom(32))
        if not flags.accept_tos:
            fail("you did not accept the TOS")
        ACCOUNTS.write_text(f"{ACCOUNTS.read_text()}{digest(key)}\n")
    elif digest(key) not in ACCOUNTS.read_text():
        fail("resolve account by key: acme: error: 400 :: urn:ietf:params:acme:error:accountDoesNotExist")
    file.write_text(json.dumps({"email": flags.email, "registration": {"status": "valid"}}))
    return key


def main():
    if sys.argv[1:] == ["--version"]:
        print("lego version 5.3.1 linux/amd64")
        return
    command, flags = parse()
    if ":14000/" not in flags.server:
        fail("new client: get directory: connection refused")
    if command == "run" and flags.dns != "exec":
        fail(f"setup challenges: unrecognized DNS provider: {flags.dns}")
    key = open_account(flags)
    if command == "accounts keyrollover" and input("Do you want to proceed? Y/n\n").upper() in ["", "Y"]:
        ACCOUNTS.write_text(ACCOUNTS.read_text().replace(digest(key), digest(Path(flags.private_key))))
    if command == "run":
        log("INFO", "Obtaining bundled SAN certificate.", domains=flags.domains)
        if os.environ["EXEC_PATH"] == "/bin/false":
            fail(f"obtain certificate: one or more domains had a problem:\n[{flags.domains}] error presenting token")
        Path(flags.path, "certificates").mkdir()
        stem = f"{flags.path}/certificates/{flags.domains}"
        kind = f"-x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -addext subjectAltName=DNS:{flags.domains}"
        subprocess.run(f"openssl req {kind} -subj / -out {stem}.crt -keyout {stem}.key".split(), check=True)


main()
