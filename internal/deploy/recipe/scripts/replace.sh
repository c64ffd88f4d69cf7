# Gives a $file another $content, and keeps the former one for the run's journal.
: "${file?}" "${content?}"

# shellcheck disable=SC2154 # the engine sets it
[ ! -e "$file" ] || cp -p "$file" "$undo.old"

new=${file%/*}/.${file##*/}.new
mkdir -p "${file%/*}"
printf %s "$content" >"$new"
sync "$new"
mv "$new" "$file"
