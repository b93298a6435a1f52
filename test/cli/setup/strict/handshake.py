"""Usage: handshake.py DIRECTORY HOST PORT. Connects to the port on 127.0.0.1 as root, expects HOST there, and prints the answer."""
import socket
import ssl
import sys

directory, host, port = sys.argv[1:]
context = ssl.create_default_context(cafile=f"{directory}/ca.crt")
# The default since Python 3.13.
context.verify_flags |= ssl.VERIFY_X509_STRICT
context.load_cert_chain(f"{directory}/admin/root.crt", f"{directory}/admin/root.key")
with context.wrap_socket(socket.create_connection(("127.0.0.1", int(port))), server_hostname=host) as connection:
    print(connection.recv(100).decode())
