# Has the functions that move an app's account from the $password in its $settings to the password $next.
: "${engine?}" "${database?}" "${subnet?}" "${settings?}" "${next?}"

alter() { echo "ALTER USER $database@'$subnet' $1" | "$engine"; }

accept_both() {
    case ${password:-} in '' | *[!A-Za-z0-9+/=]*)
        echo "$settings has no password that deploy has made."
        exit 1
    esac

    if [ "$engine" = mysql ]; then
        alter "IDENTIFIED BY '$password'"
        alter "IDENTIFIED BY '$next' RETAIN CURRENT PASSWORD"
    else
        alter "IDENTIFIED VIA mysql_native_password USING PASSWORD('$password') OR mysql_native_password USING PASSWORD('$next')"
    fi
}

accept_next() {
    if [ "$engine" = mysql ]; then
        alter 'DISCARD OLD PASSWORD'
    else
        alter "IDENTIFIED BY '$next'"
    fi
}

log_in() { echo "$next" | php -r 'new mysqli($argv[1], $argv[2], trim(fgets(STDIN)));' "$1" "$database"; }
