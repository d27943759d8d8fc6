services:
  nginx:
    image: nginx
    ports: ["443:443"]
    networks: [front]
    configs:
      - {source: nginx.conf, target: /etc/nginx/nginx.conf}
      - {source: index.html, target: /srv/index.html}
    secrets: [site.crt, site.key]
    x-on-change: signal:HUP
    stop_signal: SIGQUIT
    healthcheck: &health
      test: [CMD, busybox, wget, -qO/dev/null, "http://127.0.0.1:8080/"]
      interval: 5s
      start_period: 30s
      start_interval: 500ms
    deploy:
      replicas: 2
      placement: {constraints: [node.role == worker]}
  app:
    image: app
    environment: {RELEASE: "${RELEASE:-1}"}
    networks: [front, back]
    secrets: [password]
    healthcheck: *health
    deploy:
      replicas: 2
      update_config: {order: start-first, monitor: 1s}
  db:
    image: postgres
    user: postgres
    networks: [back]
    secrets: [password]
    stop_signal: SIGINT
    deploy:
      placement: {constraints: [node.role == manager]}
networks:
  front:
  back: {internal: true}
configs:
  nginx.conf: {file: nginx.conf}
  index.html: {file: index.html}
secrets:
  site.crt: {file: site.crt}
  site.key: {file: site.key}
  password: {file: password}
