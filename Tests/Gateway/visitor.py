"""visitor.py CERTIFICATE ADDRESS SITE...: asks for the sites in turn without end, and prints each outcome."""

import http.client
import itertools
import socket
import ssl
import sys
import time
from contextlib import closing

from support import PATIENCE

certificate, address, *sites = sys.argv[1:]
context = ssl.create_default_context(cafile=certificate)
for site in itertools.cycle(sites):
    try:
        with closing(http.client.HTTPConnection(site)) as connection:
            channel = socket.create_connection((address, 443), PATIENCE / 4)
            connection.sock = context.wrap_socket(channel, server_hostname=site)
            connection.request("GET", "/")
            response = connection.getresponse()
            print(site, response.status, response.read().decode().strip(), flush=True)
    except (OSError, http.client.HTTPException) as error:
        print(site, "failed", repr(error), flush=True)
    time.sleep(0.05)
