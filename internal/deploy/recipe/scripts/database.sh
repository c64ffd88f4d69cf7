# Creates an app's database and its account. $schema is a file with the first tables, or empty.
: "${engine?}" "${database?}" "${subnet?}" "${password?}" "${grants?}" "${schema?}" "${home?}"

case $password in '' | *[\'\\]*)
    echo "Expected a password without quotes and backslashes in the settings in $home."
    exit 1
esac

"$engine" <<END
CREATE DATABASE IF NOT EXISTS $database;
CREATE USER IF NOT EXISTS $database@'$subnet' IDENTIFIED BY '$password';
ALTER USER $database@'$subnet' IDENTIFIED BY '$password';
END

if [ -n "$schema" ]; then
    # Without its grant, nothing has used the database of an interrupted run.
    "$engine" -e "DROP DATABASE $database; CREATE DATABASE $database"
    "$engine" "$database" <"$schema"
fi

"$engine" -e "GRANT $grants ON $database.* TO $database@'$subnet'"
