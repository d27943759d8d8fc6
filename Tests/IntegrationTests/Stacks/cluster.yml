# A clustered database, whose members find each other by the service's name.
services:
  member:
    image: standin
    environment: {TASK: "{{.Service.Name}}@{{.Node.Hostname}}", TCP: 9300}
    deploy:
      endpoint_mode: dnsrr
      replicas: 3
      placement: {max_replicas_per_node: 1}
