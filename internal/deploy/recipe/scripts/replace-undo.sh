# Takes replace.sh back.
: "${file?}"

# shellcheck disable=SC2154 # the engine sets it
if [ -e "$undo.old" ]; then cp -p "$undo.old" "$file"; else rm -f "$file"; fi
