# A reverse proxy. Its network exists already, and other stacks join it.
services:
  traefik:
    image: standin
    environment: {TASK: "{{.Service.Name}}@{{.Node.Hostname}}", TCP: 80 81 443}
    ports:
      - 80-81:80-81
      - {target: 443, published: 443, protocol: tcp, mode: ingress}
    networks: [public]
    secrets: [certificate]
    deploy:
      placement: {constraints: [node.role == manager]}
networks:
  public: {external: true}
secrets:
  certificate: {file: password.txt}
