x-database: &database
  RELEASE: ${RELEASE:-1}
  PGHOST: db
  PGDATABASE: site
  PGUSER: site
  PGPASSWORD: ${DB_PASSWORD}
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
    environment: *database
    networks: [front, back]
    depends_on:
      migrate: {condition: service_completed_successfully}
    healthcheck: *health
    deploy:
      replicas: 2
      update_config: {order: start-first, monitor: 1s}
  migrate:
    image: app
    command: migrate
    environment: *database
    networks: [back]
    depends_on:
      db: {condition: service_healthy}
  db:
    image: postgres
    environment:
      POSTGRES_USER: site
      POSTGRES_PASSWORD: ${DB_PASSWORD}  # used only when the volume is empty
    volumes: ["data:/var/lib/postgresql/data"]
    networks: [back]
    healthcheck:
      <<: *health
      test: pg_isready -h localhost
    deploy:
      placement: {constraints: [node.role == manager]}
networks:
  front:
  back: {internal: true}
volumes:
  data:
configs:
  nginx.conf: {file: nginx.conf}
  index.html: {file: index.html}
secrets:
  site.crt: {file: site.crt}
  site.key: {file: site.key}
