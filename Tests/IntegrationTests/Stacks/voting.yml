# Docker's voting application: two networks, and a worker that is in both.
version: "3.9"
services:
  redis:
    image: standin
    environment: {TASK: "{{.Service.Name}}@{{.Node.Hostname}}", TCP: 6379}
    ports: ["6379"]
    networks: [frontend]
    deploy:
      placement: {constraints: [node.hostname == w2]}
  db:
    image: standin
    environment: {TASK: "{{.Service.Name}}@{{.Node.Hostname}}", TCP: 5432}
    networks:
      backend: {aliases: [postgres]}
    deploy:
      placement: {constraints: [node.role == manager]}
  vote:
    image: standin
    environment: {TASK: "{{.Service.Name}}@{{.Node.Hostname}}"}
    ports: ["5000:80"]
    networks: [frontend]
    deploy:
      replicas: 2
      placement: {constraints: [node.role == worker], max_replicas_per_node: 1}
  worker:
    image: standin
    environment: {TASK: "{{.Service.Name}}@{{.Node.Hostname}}"}
    networks: [frontend, backend]
    deploy:
      placement: {constraints: [node.hostname == w1]}
networks:
  frontend:
  backend:
