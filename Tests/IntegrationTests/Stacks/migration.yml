# A job that changes the database once.
services:
  db:
    image: standin
    environment: {TASK: "{{.Service.Name}}@{{.Node.Hostname}}", TCP: 5432}
    ports: ["5432:5432"]
    deploy:
      placement: {constraints: [node.role == manager]}
  migrate:
    image: standin
    command: [sh, -c, "test -s /run/secrets/password && until wget -qO- 'db:5432/?visit'; do sleep 1; done"]
    secrets: [password]
    deploy:
      mode: replicated-job
      placement: {constraints: [node.hostname == w2]}
secrets:
  password: {file: password.txt}
