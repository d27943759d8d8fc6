# Prometheus finds the exporter of every node by tasks.exporter.
x-logging: &logging
  driver: json-file
  options: {max-size: 1m}
services:
  prometheus:
    image: standin
    environment: {TASK: "{{.Service.Name}}@{{.Node.Hostname}}", TCP: 9090}
    ports: ["9090:9090"]
    networks: [net]
    dns: 203.0.113.7
    dns_search: example.test
    extra_hosts: ["pager:192.0.2.9"]
    logging: *logging
    deploy:
      placement: {constraints: [node.hostname == w2]}
  exporter:
    image: standin
    environment: {TASK: "{{.Service.Name}}@{{.Node.Hostname}}", TCP: 9100}
    expose: [9100]
    networks: [net]
    logging: *logging
    deploy: {mode: global}
networks:
  net:
    driver: overlay
    attachable: true
    ipam:
      config: [{subnet: 172.28.5.0/24}]
