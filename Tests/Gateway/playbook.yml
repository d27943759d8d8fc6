# What a deployment by Ansible asks of a swarm. A second run must change nothing.
- hosts: localhost
  connection: local
  gather_facts: false
  tasks:
    - community.docker.docker_swarm: {state: present, task_history_retention_limit: 4}
    - community.docker.docker_node: {hostname: m1, labels: {zone: a}}
    - community.docker.docker_secret: {name: password, data: from-ansible, labels: {team: core}}
    - community.docker.docker_config: {name: settings, data: "a = 1"}
    - community.docker.docker_network: {name: front, driver: overlay, attachable: true, labels: {team: core}}
    - community.docker.docker_swarm_service: {name: bare, image: centos, replicas: 0}
    - tags: [web]
      community.docker.docker_swarm_service:
        name: web
        image: centos:latest
        command: sleep
        args: ["100000"]
        env: {Z: last, EDITION: "{{ edition | default('1') }}"}
        user: "1000:1000"
        working_dir: /tmp
        hostname: web
        hosts: {db: 10.0.0.9}
        dns_search: [example.test]
        init: true
        read_only: true
        cap_drop: [NET_RAW]
        labels: {team: core}
        container_labels: {tier: front}
        replicas: 1
        secrets: [{secret_name: password, filename: db, uid: "1000", gid: "1000", mode: 0400}]
        configs: [{config_name: settings, filename: /etc/settings}]
        networks: [{name: front, aliases: [www]}]
        publish: [{published_port: 8080, target_port: 80}]
        mounts: [{type: volume, source: data, target: /data}, {type: tmpfs, source: "", target: /scratch, tmpfs_size: 1M}]
        healthcheck: {test: [CMD, "true"], interval: 3s, timeout: 20s, retries: 2}
        limits: {cpus: 0.5, memory: 64M}
        reservations: {cpus: 0.1, memory: 16M}
        placement: {constraints: [node.labels.zone == a], preferences: [{spread: node.labels.zone}]}
        restart_config: {condition: on-failure, delay: 2s, max_attempts: 3, window: 20s}
        update_config: {parallelism: 2, delay: 1s, monitor: 1s, max_failure_ratio: 0.2, order: start-first}
        rollback_config: {parallelism: 0, failure_action: continue}
        logging: {driver: json-file, options: {max-size: 1m}}
        stop_signal: SIGKILL
        stop_grace_period: 1s
