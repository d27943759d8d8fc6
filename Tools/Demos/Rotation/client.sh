# The load on PostgreSQL: reads the secret, logs in and writes a row, again and again, and prints a line for each login.
# A refused login is not tried again. The loop ends when the database says so, and then the counts can be compared.
going=t
while [ "$going" != f ]; do
    value=$(cat /run/secrets/db)
    password=${value#????????}
    role=app_${value%"$password"}
    if going=$(PGPASSWORD=$password psql -XqAtw -U "$role" \
        -c "INSERT INTO logins VALUES ($SLOT, session_user); SELECT going FROM load" 2>&1); then
        echo "accepted $role"
    else
        echo "refused $role: $going"
    fi
    sleep 0.05
done
echo finished
exec sleep 1000000
