"""A user's client of Conclave, as an example. WriteClient.md explains each step.

client.py login FILE       redeems the invitation on standard input, and saves the new key in FILE
client.py put FILE NAME    creates or updates the secret NAME with the value on standard input
"""

# mypy: disable-error-code="import"
import base64
import contextlib
import hashlib
import os
import pathlib
import socket
import struct
import subprocess
import sys
import time
from typing import Any

from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PublicKey
from google.protobuf import descriptor_pb2, message_factory
from google.protobuf.message import DecodeError
from noise.connection import Keypair, NoiseConnection

GOODBYE, PING, PONG, REQUEST = 2, 3, 4, 64  # FrameType
END, MORE, ERROR = 1, 2, 8  # The flags of a frame
NOT_FOUND = 3  # FailureCode
MANAGER = 2  # Role
LINKS, ISSUING = 1, 2  # The usages of a certificate
RECORD_BYTES = 16384
CLOCK_TOLERANCE_S = 300


def load_messages() -> Any:
    """Compiles the .proto files. A larger program would use generated code."""
    folder = pathlib.Path(__file__).resolve().parents[1]
    names = [file.name for file in folder.glob("*.proto")]
    compiled = subprocess.check_output(["protoc", "--descriptor_set_out=/dev/stdout", *names], cwd=folder)
    return message_factory.GetMessages(descriptor_pb2.FileDescriptorSet.FromString(compiled).file)


MESSAGES = load_messages()


def encode(name: str, /, **fields: Any) -> bytes:
    return bytes(MESSAGES[f"conclave.v1.{name}"](**fields).SerializeToString())


def decode(name: str, data: bytes) -> Any:
    return MESSAGES[f"conclave.v1.{name}"].FromString(data)


class Refused(Exception):
    """A manager's Failure."""

    def __init__(self, failure: Any) -> None:
        super().__init__("; ".join(filter(None, [failure.message, failure.why, failure.advice])))
        self.failure = failure


def require(condition: bool, otherwise: str) -> None:
    if not condition:
        raise ValueError(otherwise)


def digest(data: bytes, personal: bytes = b"") -> bytes:
    return hashlib.blake2b(data, digest_size=32, person=personal).digest()


def read_invitation(text: str) -> Any:
    """Step 1: the UserContext in an invitation."""
    prefix = "CNCLI-1-"
    require(text.startswith(prefix), "this is not an invitation")
    alphabet = str.maketrans("0123456789ABCDEFGHJKMNPQRSTVWXYZ", "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567")
    letters = text.removeprefix(prefix).translate(alphabet)
    data = base64.b32decode(letters + "=" * (-len(letters) % 8))
    require(digest(prefix.encode() + data[:-4], b"cncl-context")[:4] == data[-4:], "the invitation is mistyped")
    return decode("UserContext", data[:-4])


def is_signed(key: bytes, signature: bytes, data: bytes) -> bool:
    try:
        Ed25519PublicKey.from_public_bytes(key).verify(signature, data)
    except InvalidSignature:
        return False
    return True


def trusted_roots(payload: Any, context: Any) -> list[bytes]:
    """The root that the context names, and those that have replaced it since."""
    trusted: list[bytes] = []
    for root in payload.roots or [MESSAGES["conclave.v1.RootTransition"](key=payload.root_key)]:
        if trusted:
            signed = b"conclave/transition/v1\0" + context.cluster_id + struct.pack(">I", root.epoch) + root.key
            require(is_signed(trusted[-1], root.signature, signed), "a root is not signed by the one before it")
            trusted.append(root.key)
        elif digest(b"conclave/root/v1\0" + context.cluster_id + root.key) == context.root_digest:
            trusted.append(root.key)
    return trusted


def check_certificate(encoded: bytes, signers: list[bytes], usage: int, context: Any) -> Any:
    certificate = decode("Certificate", encoded)
    signed = b"conclave/cert/v1\0" + certificate.body
    require(any(is_signed(key, certificate.signature, signed) for key in signers), "the manager is not trusted")
    body = decode("CertificateBody", certificate.body)
    expected = (1, context.cluster_id, MANAGER, usage)
    require((body.format, body.cluster_id, body.role, body.usage) == expected, "it is not a manager of this cluster")
    is_timely = body.not_before_s - CLOCK_TOLERANCE_S <= time.time() <= body.not_after_s + CLOCK_TOLERANCE_S
    require(is_timely, "the manager's certificate is not valid now")
    return body


def check_manager(payload: Any, key: bytes, context: Any) -> None:
    """Step 3: the chain from a trusted root to the key that Noise has authenticated."""
    issuer = check_certificate(payload.issuer, trusted_roots(payload, context), ISSUING, context)
    manager = check_certificate(payload.certificate, [issuer.signing_key], LINKS, context)
    require(manager.key == key, "the certificate is for another key")


class Channel:
    """A connection to the context's first manager, for one request at a time and fewer than 65,536 records."""

    def __init__(self, context: Any) -> None:
        """Steps 2 to 4: the hello and the handshake."""
        host, _, port = context.addresses[0].rpartition(":")
        self.socket = socket.create_connection((host.strip("[]"), int(port)), timeout=60)
        self.incoming = self.socket.makefile("rb")
        self.plain = b""
        self.next_stream = 1

        hello = b"CNCL" + bytes([1, 1, 6]) + bytes(25)
        self.noise = NoiseConnection.from_name(b"Noise_XXpsk0_25519_ChaChaPoly_BLAKE2b")
        self.noise.set_as_initiator()
        self.noise.set_prologue(b"conclave/link/v1\0" + hello)
        self.noise.set_psks(digest(context.cluster_id, b"cncl-user-psk"))
        self.noise.set_keypair_from_private_bytes(Keypair.STATIC, context.secret)
        self.noise.start_handshake()
        self.socket.sendall(hello)
        self.write_piece(self.noise.write_message())

        handshake = self.noise.noise_protocol.handshake_state
        padded = bytes(self.noise.read_message(self.read_piece()))
        payload = decode("ResponderPayload", padded.rstrip(b"\0").removesuffix(b"\x80"))
        check_manager(payload, handshake.rs.public_bytes, context)
        self.max_frame = payload.parameters.max_frame

        own = encode("InitiatorPayload", parameters={"version": 1}) + b"\x80"
        self.write_piece(self.noise.write_message(own.ljust(512, b"\0")))

    def write_piece(self, data: bytes) -> None:
        self.socket.sendall(struct.pack(">H", len(data)) + data)

    def read_exactly(self, count: int) -> bytes:
        data = self.incoming.read(count)
        if len(data) < count:
            raise ConnectionError("the manager has closed the connection")
        return data

    def read_piece(self) -> bytes:
        return self.read_exactly(int.from_bytes(self.read_exactly(2), "big"))

    def read_plain(self, count: int) -> bytes:
        while len(self.plain) < count:
            self.plain += self.noise.decrypt(self.read_piece())
        data = self.plain[:count]
        self.plain = self.plain[count:]
        return data

    def read_frame(self) -> tuple[int, int, int, bytes]:
        """The next frame's type, flags, stream and body."""
        length, kind, flags, _, stream = struct.unpack("<IHBBI", self.read_plain(12))
        return kind, flags, stream, self.read_plain(length)

    def write_frame(self, kind: int, flags: int, stream: int, body: bytes) -> None:
        frame = struct.pack("<IHBBI", len(body), kind, flags, 1 if kind == REQUEST else 0, stream) + body
        # If the manager has closed the connection, the next read finds its Goodbye with the reason.
        with contextlib.suppress(ConnectionError):
            for start in range(0, len(frame), RECORD_BYTES):
                self.write_piece(self.noise.encrypt(frame[start : start + RECORD_BYTES]))

    def send(self, **operation: Any) -> int:
        """Step 5: opens a stream with a request, in frames that the manager accepts."""
        stream = self.next_stream
        self.next_stream += 2
        body = encode("Request", id=os.urandom(16), **operation)
        for start in range(0, len(body), self.max_frame):
            end = start + self.max_frame
            self.write_frame(REQUEST, MORE if end < len(body) else END, stream, body[start:end])
        return stream

    def receive(self, awaited: int) -> Any:
        """The next Reply on a stream."""
        whole = b""
        while True:
            kind, flags, stream, body = self.read_frame()
            if kind == PING:
                self.write_frame(PONG, 0, 0, body)
            if kind == GOODBYE:
                raise Refused(decode("Goodbye", body).failure)
            if stream != awaited:
                continue
            whole += body
            if flags & MORE:
                continue
            if flags & ERROR:
                raise Refused(decode("Failure", whole))
            reply = decode("Reply", whole)
            if reply.HasField("failure"):
                raise Refused(reply.failure)
            return reply

    def ask(self, **operation: Any) -> Any:
        return self.receive(self.send(**operation))

    def close(self) -> None:
        self.write_frame(GOODBYE, 0, 0, b"")
        self.incoming.close()
        self.socket.close()


def log_in(path: str) -> None:
    context = read_invitation(sys.stdin.read().strip())
    proof = context.secret
    context.secret = os.urandom(32)
    # The key is saved first, since the invitation works only once.
    with open(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600), "wb") as file:
        file.write(context.SerializeToString())
    try:
        with contextlib.closing(Channel(context)) as channel:
            channel.ask(log_in={"proof": proof, "note": "example"})
    except (Refused, ValueError, ConnectionRefusedError):
        # After any other error, the manager may have stored the key.
        os.remove(path)
        raise
    print(f"logged in as {context.user}")


def read_key(path: str) -> Any:
    with contextlib.suppress(DecodeError):
        context = decode("UserContext", pathlib.Path(path).read_bytes())
        if context.addresses and len(context.secret) == 32:
            return context
    raise ValueError(f"{path} is not a key file of this program")


def put_secret(path: str, name: str) -> None:
    context = read_key(path)
    value = sys.stdin.buffer.read()
    with contextlib.closing(Channel(context)) as channel:
        try:
            reply = channel.ask(replace_secret={"reference": name, "value": value})
        except Refused as refusal:
            if refusal.failure.code != NOT_FOUND:
                raise
            reply = channel.ask(put_secret={"spec": {"name": name}, "value": value})
    print(f"{name} is at version {reply.version}")


if __name__ == "__main__":
    try:
        match sys.argv[1:]:
            case ["login", path]:
                log_in(path)
            case ["put", path, name]:
                put_secret(path, name)
            case _:
                sys.exit(__doc__)
    except (Refused, ValueError, OSError) as error:
        sys.exit(f"client.py: {error}")
