#!/bin/sh
# Answers with the task, the client's address and the task's secrets. `?long` is 200 kB,
# `?visit` is counted, and `?via=URL` passed on.
if [ -n "${GATEWAY_INTERFACE:-}" ]; then printf 'Content-Type: text/plain\r\n\r\n'; else read -r _; fi
case ${QUERY_STRING:-} in
visit) echo >>/tmp/visits ;;
long) yes | head -c 200000 ;;
via=*) timeout 5 busybox wget -Y off -qO- "${QUERY_STRING#via=}" ;;
*) echo "$TASK ${REMOTE_ADDR:-$SOCAT_PEERADDR} $(cat /run/secrets/* 2>/dev/null)" ;;
esac
