# A program of the host, beside a container.
services:
  app:
    x-conclave-process: true
    command: [/mnt/start]
    environment: {TASK: "{{.Service.Name}}@{{.Node.Hostname}}", TCP: 8080}
    volumes: ["./Image:/mnt:ro"]
    ports: ["8300:8080"]
    networks: [net]
    secrets: [token]
    deploy:
      placement: {constraints: [node.hostname == w2]}
  cache:
    image: standin
    environment: {TASK: "{{.Service.Name}}@{{.Node.Hostname}}", TCP: 11211}
    networks: [net]
    deploy:
      placement: {constraints: [node.role == manager]}
networks:
  net:
secrets:
  token: {file: password.txt}
