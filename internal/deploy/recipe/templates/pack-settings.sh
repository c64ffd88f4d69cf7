# Besides the two folders: the files that they link to, include, or name as certificates and passwords.
cd /
{
    printf '/%s\n' {{.SettingsFolders}}
    {
        find /etc/{{.Service}} -type l -exec readlink -f {} + 2>/dev/null || true
        grep -RhiE '^\s*(SSL\w*File|ssl_\w*(certificate|key|dhparam)|Auth\w*File|auth_basic_user_file|Include\w*)\s+"?/' \
            /etc/{{.Service}}/*.conf /etc/{{.Service}}/*-enabled /etc/{{.Service}}/conf.d /etc/{{.Service}}/snippets 2>/dev/null |
            sed -E 's/^\s*\S+\s+"?([^";]*[^";[:space:]]).*/\1/'
    } | while read -r file; do
        [ -f "$file" ] || continue
        printf '%s\n' "$file" "$(readlink -f "$file")"
    done | { grep -v -e '^/etc/{{.Service}}/' -e '^/etc/php/' -e '^/usr/' || true; } |
        while read -r file; do
            case $file in {{q .Layout.Home}}/*) ;; *) printf '%s\n' "$file" ;; esac
        done
} | sort -u | sed 's|^/||' | tar -c --exclude='*drover*' --files-from=-
