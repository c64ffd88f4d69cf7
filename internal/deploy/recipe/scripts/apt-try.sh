# Installs the packages in the arguments, with an undo that removes exactly what it has added. The commands in $reload
# follow both. It needs apt.sh.
: "${reload?}"

added=$(apt-get -s --no-install-recommends install "$@" | awk '$1 == "Inst" && $3 ~ /^\(/ { printf " %s", $2 }')
printf '%s\n' "apt-get -q -y -o DPkg::Lock::Timeout=300 remove$added" "$reload" >>"${undo:-/dev/null}"

apt_get install --no-remove "$@"
eval "$reload"
