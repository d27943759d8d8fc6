"""The client of `Tools/quickstart web`: visits each address in turn, over a new connection, until a file exists.

    load.py CERTIFICATES STOP-FILE ADDRESS...

Prints a line for each request, and repeats none: `ok ADDRESS SERIAL RELEASE CLIENT`, or `failed ADDRESS REASON`.
"""

import http.client
import itertools
import ssl
import sys
import time
from pathlib import Path

PAUSE_SECONDS = 0.05
TIMEOUT_SECONDS = 20


def visit(address: str, context: ssl.SSLContext) -> str:
    """Returns the line for one request."""
    connection = http.client.HTTPSConnection(address, timeout=TIMEOUT_SECONDS, context=context)
    try:
        connection.connect()
        serial = (connection.sock.getpeercert() or {})["serialNumber"]
        connection.request("GET", "/visit")
        response = connection.getresponse()
        body = response.read().decode().strip()
        if response.status != http.client.OK:
            return f"failed {address} {response.status} {body!r}"
        release, _, client = body.split("|")
    except (OSError, ValueError, http.client.HTTPException) as error:
        return f"failed {address} {error!r}"
    finally:
        connection.close()
    return f"ok {address} {serial} {release} {client}"


def main() -> None:
    """Runs the load."""
    certificates, stop_file, *addresses = sys.argv[1:]
    context = ssl.create_default_context(cafile=certificates)
    context.check_hostname = False
    for address in itertools.cycle(addresses):
        if Path(stop_file).exists():
            break
        print(visit(address, context), flush=True)
        time.sleep(PAUSE_SECONDS)


if __name__ == "__main__":
    main()
