# Prints the first files below $path that the $shared tree has, and the current release of $tree lacks.
: "${path?}" "${shared?}" "${tree?}"

cd "$shared"
find "./$path" ! -type d ! -name '*.log' 2>/dev/null | while IFS= read -r file; do
    [ -e "$tree/current/app/$file" ] || printf '%s\n' "$shared/${file#./}"
done | head -n 5
