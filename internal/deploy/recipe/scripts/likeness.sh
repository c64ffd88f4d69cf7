# Fails if the function profile lacks a line of $theirs, which is the profile of the server $model. The settings in
# $overridden don't count. It names no value, because that may be a secret.
: "${model?}" "${theirs?}" "${overridden?}"

lacking=$({ profile; echo; printf '%s\n' "$theirs"; } |
    awk '!$0 { second = 1; next } !second { own[$0] } !($0 in own)' |
    sed '/extension=/!s/=.*//' |
    { grep -vxF -e "$overridden" || true; })

if [ -n "$lacking" ]; then
    printf '%s\n' "It stays out of the pools, because it differs from $model in:" "$lacking"
    echo "Set these here, or add install and php lines to the site's file."
    exit 1
fi
