# Pi-hole: one port for TCP and UDP, which the engines' own resolvers use too.
services:
  pihole:
    image: standin
    environment: {TASK: "{{.Service.Name}}@{{.Node.Hostname}}", TCP: 53, UDP: 53}
    ports: ["53:53/tcp", "53:53/udp"]
    deploy:
      placement: {constraints: [node.hostname == w1]}
