#!/bin/sh
# Stores the client's address, which is the query, as a visit. Without a query, only checks the database.
if visit=$(psql -XqAtw -v ON_ERROR_STOP=1 -v "client=${QUERY_STRING:-}" 2>&1 <<'END'
INSERT INTO visits (client) SELECT :'client' WHERE :'client' <> '' RETURNING id, client;
END
); then
    printf 'Content-Type: text/plain\r\n\r\n%s|%s\n' "${RELEASE:-1}" "$visit"
else
    printf 'Status: 503 Service Unavailable\r\nContent-Type: text/plain\r\n\r\n%s\n' "$visit"
fi
