# Writes a tar file with the folders in the arguments, and with the files that they link to, include, or name as
# certificates and passwords. File sync brings what is in $home.
: "${service?}" "${home?}"

cd /
etc=/etc/$service

named_files() {
    find "$etc" -type l -exec readlink -f {} + 2>/dev/null || true
    grep -RhiE '^\s*(SSL\w*File|ssl_\w*(certificate|key|dhparam)|Auth\w*File|auth_basic_user_file|Include\w*)\s+"?/' \
        "$etc"/*.conf "$etc"/*-enabled "$etc/conf.d" "$etc/snippets" 2>/dev/null |
        sed -E 's/^\s*\S+\s+"?([^";]*[^";[:space:]]).*/\1/'
}

with_targets() {
    while read -r file; do
        [ ! -f "$file" ] || printf '%s\n' "$file" "$(readlink -f "$file")"
    done
}

only_outside() {
    while read -r file; do
        case $file in
        "$etc"/* | /etc/php/* | /usr/* | "$home"/*) ;;
        *) printf '%s\n' "$file" ;;
        esac
    done
}

{
    printf '/%s\n' "$@"
    named_files | with_targets | only_outside
} | sort -u | sed 's|^/||' | tar -c --exclude='*drover*' --files-from=-
