"""Prints the page at a URL. Python finds the roots in $SSL_CERT_FILE."""

import ssl
import sys
import urllib.request

context = ssl.create_default_context()
assert context.verify_flags & ssl.VERIFY_X509_STRICT, "this Python is older than 3.13"
print(urllib.request.urlopen(sys.argv[1], context=context).read().decode())
