# Stores the password of the database's root. $options and $password come from $primary. It needs root-password.sh.
: "${primary?}" "${options?}" "${password?}" "${password_file?}"

umask 077

# A replica gets the primary's accounts, root's included.
[ -e /root/.my.cnf ] || printf '%s\n' "$options" >/root/.my.cnf

own=$(root_password)
if [ -z "$password" ] || [ "$own" != "$password" ]; then
    echo "Expected the same password for the database's root as on $primary," >&2
    echo "below [client] in /root/.my.cnf." >&2
    exit 1
fi

printf '%s\n' "$password" >"$password_file"
