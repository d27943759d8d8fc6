# The load on PostgreSQL: reads the secret, logs in and writes a row, again and again, and prints a line for each login.
# A refused login is not tried again. The loop ends when the database says so, and then the counts can be compared.
going=t
while [ "$going" != f ]; do
    # Both files come from one generation, even if a rollout comes between the two reads.
    cd -P /run/secrets/..data || exit
    read -r role <db-user
    read -r password <db
    cd /
    if going=$(PGPASSWORD=$password PGUSER=$role psql -XqAtw \
        -c "INSERT INTO logins VALUES ($SLOT, session_user); SELECT going FROM load" 2>&1); then
        echo "accepted $role"
    else
        echo "refused $role: $going"
    fi
    sleep "$PAUSE"
done
echo finished
exec sleep 1000000
