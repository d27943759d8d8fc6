# An application behind the proxy, with a port for the node's own users, and a store that has no way out.
services:
  api:
    image: standin
    environment: {TASK: "{{.Service.Name}}@{{.Node.Hostname}}"}
    ports: ["127.0.0.1:8200:80"]
    networks: [public, private]
    deploy:
      labels: ["traefik.http.routers.api.rule=Host(`api.example.test`)"]
      placement: {constraints: [node.hostname == w2]}
  store:
    image: standin
    environment: {TASK: "{{.Service.Name}}@{{.Node.Hostname}}"}
    networks: [private]
    secrets: [key]
    deploy:
      placement: {constraints: [node.hostname == w1]}
networks:
  public: {external: true}
  private: {driver: overlay, internal: true}
secrets:
  key: {file: password.txt}
