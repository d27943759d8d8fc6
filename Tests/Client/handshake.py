"""Plays one end of one link to a real daemon, with a certificate that this script makes, and prints what came back.

    handshake.py dial   --address HOST:PORT --authority FOLDER --node FOLDER [FLAW…]
    handshake.py accept --address HOST:PORT --authority FOLDER --node FOLDER [FLAW…]

The root and link keys come from the state directory of a manager, `--authority`. The script stands in for the stopped
node whose state directory is `--node`; without a flaw, its certificate says what that node's own does.

`dial` sends a ping, a request for the list of secrets, and Register. `accept` waits for a worker, sends it a ping and
answers its Register. The one line of output names the messages that came; it is `refused` if the daemon hung up without
sending a frame.
"""

import argparse
import os
import pathlib
import socket
import time

from nacl.signing import SigningKey

from conclave import keys, node, schema
from conclave.keys import demand
from conclave.link import END, NODE, AcceptedLink, Closed, Link, new_key, public

DAY = 86400


def read_keyring(folder):
    return keys.open_keyring((folder / "keyring").read_bytes(), (folder / "unlock").read_bytes())


class StandIn:
    """A node's keys, with a new chain and the flaws that the options ask for."""

    def __init__(self, options):
        self.cluster_keys = read_keyring(options.authority).cluster
        self.keyring = read_keyring(options.node)
        self.identity = schema.NodeIdentity.FromString((options.node / "identity").read_bytes())
        self.cluster = self.identity.cluster_id
        self.key = new_key() if options.new_key else self.keyring.node_key
        self.node = self.identity.node_id
        real = schema.CertificateBody.FromString(schema.Certificate.FromString(self.identity.certificate).body)
        role = schema.Role.Value(f"ROLE_{options.role.upper()}") if options.role else real.role
        now = int(time.time())
        root = SigningKey.generate() if options.foreign else SigningKey(self.cluster_keys.root_seed)
        issuing = SigningKey.generate()
        self.issuer = keys.certify(
            root, cluster_id=self.cluster, node_id=os.urandom(16), role=keys.MANAGER, usage=keys.ISSUING,
            signing_key=issuing.verify_key.encode(), not_before_s=now - 3 * DAY,
        )
        self.certificate = keys.certify(
            issuing, cluster_id=self.cluster, node_id=self.node, role=role, usage=keys.LINKS, key=public(self.key),
            serial=real.serial, revision=options.revision or real.revision, not_before_s=now - 2 * DAY,
            not_after_s=now - DAY if options.ended else now + DAY,
        )

    def ticket_key(self, epoch, handle):
        (link_key,) = (one.key for one in self.cluster_keys.link_keys if one.epoch == epoch)
        return keys.ticket_key(link_key, handle)

    def payload(self, kind, **fields):
        parameters = node.parameters(self.cluster, self.identity.incarnation, self.node)
        return kind(parameters=parameters, certificate=self.certificate, issuer=self.issuer, **fields)


def receive(link, *kinds):
    """The next message of one of these classes, or a Failure."""
    while True:
        message, _, _ = link.receive()
        if isinstance(message, (*kinds, schema.Failure)):
            return message


def dial(options, own, seen):
    epoch, ticket = own.identity.ticket_epoch, own.keyring.ticket
    link = Link(options.address, NODE, epoch, ticket, own.ticket_key(epoch, ticket), own.key)
    manager = node.check_manager(link.read_responder(), link, own.cluster, own.identity.root_key)
    link.write_initiator(own.payload(schema.InitiatorPayload, expected=manager.node_id))
    link.send(schema.Ping(number=7))
    demand(receive(link, schema.Pong).number == 7, "the pong has another number")
    seen.append("Pong")
    link.send(schema.Request(id=os.urandom(16), list_secrets=schema.ListObjects()), link.open_stream(), END)
    reply = receive(link, schema.Reply)
    seen.append(f"Reply({reply.WhichOneof('result') or schema.FailureCode.Name(reply.failure.code)})")
    link.send(schema.Register(description=node.description(own.identity.name), seal_key=public(new_key())))
    seen.append(receive(link, schema.Registered, schema.RenewalDue, schema.Redirect).DESCRIPTOR.name)
    link.close()


def accept(options, own, seen):
    host, _, port = options.address.rpartition(":")
    with socket.create_server((host, int(port))) as server:
        server.settimeout(30)
        connection, _ = server.accept()
    connection.settimeout(20)
    link = AcceptedLink(connection, own.ticket_key, own.key)
    link.write_responder(own.payload(schema.ResponderPayload, root_key=own.identity.root_key))
    initiator = link.read_initiator()
    worker = keys.check_chain(initiator.certificate, initiator.issuer, own.cluster, own.identity.root_key)
    demand(worker.key == link.remote_key, "the certificate is of another key than the handshake's")
    link.send(schema.Ping(number=7))
    # A worker that gets no session hangs up by itself, so all that it would ever send is seen.
    while not {"Pong", "Heartbeat"} <= set(seen):
        message, _, _ = link.receive()
        seen.append(message.DESCRIPTOR.name)
        seen.sort()
        if isinstance(message, schema.Register):
            link.send(schema.Registered(session=os.urandom(16), lease_ms=1500))
    link.close()


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("end", choices=("dial", "accept"))
    parser.add_argument("--address", required=True)
    parser.add_argument("--authority", required=True, type=pathlib.Path)
    parser.add_argument("--node", required=True, type=pathlib.Path)
    flaws = parser.add_argument_group("flaws")
    flaws.add_argument("--foreign", action="store_true", help="the chain ends in another root")
    flaws.add_argument("--ended", action="store_true", help="the certificate ended a day ago")
    flaws.add_argument("--new-key", action="store_true", help="the key is not the node's")
    flaws.add_argument("--role", choices=("worker", "manager"), help="the role that the certificate states")
    flaws.add_argument("--revision", type=int, help="the entry that the certificate names")
    options = parser.parse_args()
    seen = []
    try:
        (dial if options.end == "dial" else accept)(options, StandIn(options), seen)
    except Closed as closed:
        seen.append("Goodbye" if closed.goodbye is not None else "cut" if seen else "refused")
    print(" ".join(seen))


main()
