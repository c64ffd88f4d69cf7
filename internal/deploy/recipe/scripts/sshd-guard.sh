# Fails if sshd would refuse a key of $user from one of the addresses in $clients. $purpose says what the login is for.
# A pattern that only sshd can judge, such as a subnet, counts in the login's favor.
: "${user?}" "${clients?}" "${purpose?}"

set -f

refuse() {
    echo "sshd has \"$1\", but $purpose as $user."
    echo "$2, and run: systemctl reload ssh"
    exit 1
}

setting() { printf '%s\n' "$settings" | sed -n "s/^$1 //p" | paste -s -d ' '; }

# matches UNSURE PATTERNS NAME... succeeds if a pattern matches a name. UNSURE is true or false.
# shellcheck disable=SC2254 # these are patterns
matches() {
    unsure=$1 patterns=$2
    shift 2
    for pattern in $patterns; do
        for name; do
            case $name in ${pattern%@*}) ;; *) continue ;; esac
            case $pattern in
            *@*[!0-9.*?]*) if $unsure; then return 0; fi ;;
            *@*) case $client in ${pattern##*@}) return 0 ;; esac ;;
            *) return 0 ;;
            esac
        done
    done
    return 1
}

# shellcheck disable=SC2086 # the names are a list of words
matches_group() { matches "$1" "$2" $groups; }

groups=$(id -Gn "$user" 2>/dev/null || echo "$user")
for client in $clients; do
    settings=$(sshd -T -C "user=$user,host=$client,addr=$client" 2>/dev/null) || exit 0
    [ "$user $(setting permitrootlogin)" != 'root no' ] || refuse 'PermitRootLogin no' 'Set it to forced-commands-only'

    list=$(setting allowusers)
    [ -z "$list" ] || matches true "$list" "$user" || refuse "AllowUsers $list" "Add$(for each in $clients; do printf ' %s' "$user@$each"; done)"

    list=$(setting allowgroups)
    [ -z "$list" ] || matches_group true "$list" || refuse "AllowGroups $list" "Add the group ${groups%% *}"

    list=$(setting denyusers)
    if matches false "$list" "$user"; then refuse "DenyUsers $list" "Take $user out"; fi

    list=$(setting denygroups)
    if matches_group false "$list"; then refuse "DenyGroups $list" "Take its group out"; fi
    [ "$(setting pubkeyauthentication)" != no ] || refuse 'PubkeyAuthentication no' "Set it to yes in \"Match User $user\""

    list=$(setting authenticationmethods)
    case " ${list:-any} " in
    *' any '* | *' publickey '*) ;;
    *) refuse "AuthenticationMethods $list" "Set it to publickey in \"Match User $user\"" ;;
    esac

    list=$(setting authorizedkeysfile)
    case "${list:-.ssh/authorized_keys} " in
    *'.ssh/authorized_keys '*) ;;
    *) refuse "AuthorizedKeysFile $list" 'Add .ssh/authorized_keys' ;;
    esac
done
