# A load balancer on each worker, at a port of that node alone.
services:
  haproxy:
    image: standin
    environment: {TASK: "{{.Service.Name}}@{{.Node.Hostname}}", TCP: 443}
    ports:
      - {target: 443, published: 8443, mode: host}
    deploy:
      mode: global
      placement: {constraints: [node.role == worker]}
