lacking=$({ profile; echo; printf '%s\n' "$theirs"; } |
    awk '!$0 { second = 1; next } !second { own[$0] } !($0 in own)' | sed '/extension=/!s/=.*//{{range $name, $_ := .PHP}}; /^{{$name}}$/d{{end}}')
if [ -n "$lacking" ]; then
    printf '%s\n' "It stays out of the pools, because it differs from {{.Self.Name}} in:" "$lacking"
    echo "Set these here, or add install and php lines to the site's file."
    exit 1
fi
