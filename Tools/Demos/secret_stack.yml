version: "3.1"
services:
  client-service:
    image: centos
    entrypoint: /bin/sh
    stdin_open: true
    tty: true
    secrets:
      - my-secret
secrets:
  my-secret:
    external: true
