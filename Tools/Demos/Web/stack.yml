x-database: &database
  RELEASE: ${RELEASE:-1}
  PGHOST: site_db
  PGSSLMODE: verify-full
  PGSSLROOTCERT: /run/secrets/ca.crt
  PGSSLCERT: /run/secrets/tls.crt
  PGSSLKEY: /run/secrets/tls.key
  PGDATABASE: site
  PGUSER: '{{secret "login_name"}}'
  PGPASSWORD: '{{secret "login"}}'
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
    secrets: [login_name, login]
    x-certificate: {mode: 0400}
  migrate:
    image: app
    command: migrate
    environment: *database
    networks: [back]
    depends_on:
      db: {condition: service_healthy}
    secrets: [login_name, login]
    x-certificate: {mode: 0400}
  db:
    image: postgres
    command: >-
      postgres -c hba_file=/etc/pg_hba.conf -c ssl=on -c ssl_ca_file=/run/secrets/ca.crt
      -c ssl_cert_file=/run/secrets/tls.crt -c ssl_key_file=/run/secrets/tls.key
    configs: [{source: pg_hba.conf, target: /etc/pg_hba.conf}]
    x-certificate: {uid: "999"}
    x-on-change: signal:HUP
    environment:
      POSTGRES_USER: site
      POSTGRES_PASSWORD: '{{secret "db_password"}}'  # used only when the volume is empty
    volumes: ["data:/var/lib/postgresql/data"]
    networks: [back]
    healthcheck:
      <<: *health
      test: pg_isready -h localhost
    deploy:
      placement: {constraints: [node.role == manager]}
    secrets:
      - db_password
networks:
  front:
  back: {internal: true}
volumes:
  data:
configs:
  nginx.conf: {file: nginx.conf}
  index.html: {file: index.html}
  pg_hba.conf: {file: pg_hba.conf}
secrets:
  site.crt: {file: site.crt}
  site.key: {file: site.key}
  db_password: {x-generate: password}
  login:
    driver: postgres
    # The managers have no client certificate with which to try a login.
    driver_opts: {host: db, database: site, role: site, admin: site, try-login: "false"}
    x-seeds: {password: db_password}
    x-rotate: {every: 30d, monitor: 1s}
  login_name:
    x-from: {secret: login, field: username}
