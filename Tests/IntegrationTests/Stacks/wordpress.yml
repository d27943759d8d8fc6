# WordPress and its database, on two nodes and the stack's default network.
version: "3.1"
services:
  db:
    image: standin
    environment: {TASK: "{{.Service.Name}}@{{.Node.Hostname}}", TCP: 3306}
    volumes: [db_data:/var/lib/mysql]
    secrets: [db_password]
    deploy:
      placement: {constraints: [node.role == manager]}
  wordpress:
    depends_on: [db]
    image: standin
    environment: {TASK: "{{.Service.Name}}@{{.Node.Hostname}}"}
    ports: ["8000:80"]
    secrets: [db_password]
    deploy:
      placement: {constraints: [node.hostname == w1]}
secrets:
  db_password: {file: password.txt}
volumes:
  db_data:
