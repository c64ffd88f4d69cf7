# Fails if a tree's $folder has files, but is neither an app nor a tree of releases.
: "${folder?}"

if [ -n "$(ls -A "$folder" 2>/dev/null)" ] && [ ! -e "$folder/database.ini" ] && [ ! -L "$folder/public" ] && [ ! -d "$folder/releases" ]; then
    echo "$folder has files that deploy has not put there. Move it away."
    exit 1
fi
