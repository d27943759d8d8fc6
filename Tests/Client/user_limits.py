"""Takes the example client to a user's limits, and prints what the manager says. The invitation is on standard input."""

import copy
import os
import pathlib
import runpy
import sys
import types

EXAMPLE = pathlib.Path(__file__).resolve().parents[2] / "proto/example/client.py"
example = types.SimpleNamespace(**runpy.run_path(str(EXAMPLE)))
FAILURE = 6


def report(title, channel, stream, with_reason=False):
    try:
        channel.receive(stream)
        print(f"{title}: accepted")
    except example.Refused as refusal:
        print(f"{title}: {refusal.failure.message}" + (f"; {refusal.failure.why}" if with_reason else ""))


def send_secret(channel, size):
    return channel.send(put_secret={"spec": {"name": "shop_key"}, "value": os.urandom(size)})


context = example.read_invitation(sys.stdin.read().strip())
proof = context.secret
context.secret = os.urandom(32)
channel = example.Channel(context)
channel.ask(log_in={"proof": proof})
report("after the login", channel, channel.send(list_secrets={}))

stranger = copy.copy(context)
stranger.secret = os.urandom(32)
channel = example.Channel(stranger)
report("a large login", channel, channel.send(log_in={"proof": bytes(1 << 20)}), with_reason=True)

channel = example.Channel(context)
limits = example.decode("Welcome", channel.read_frame()[3])
print(
    "announced:", channel.max_frame, limits.max_message, limits.max_value, limits.max_requests, limits.max_connections
)
report("the largest frame", channel, send_secret(channel, limits.max_value))
channel.max_frame += 1
report("one byte more", channel, send_secret(channel, limits.max_value))

channel = example.Channel(context)
report("a large message", channel, send_secret(channel, limits.max_message))

channel = example.Channel(context)
channel.next_stream = 2
report("an even stream", channel, channel.send(list_secrets={}), with_reason=True)

channel = example.Channel(context)
for _ in range(limits.max_requests - 1):
    channel.ask(watch_events={})
watch = channel.send(watch_events={})
report("32 watches", channel, watch)
report("one watch more", channel, channel.send(watch_events={}))
channel.write_frame(FAILURE, example.END | example.ERROR, watch, b"")
report("after ending a watch", channel, channel.send(watch_events={}))
