# Fails if an upgrade would stop the sync of files in the folders in the arguments. Up to 0.3.0, file sync carried setuid
# and setgid files unless they were root's.
if ! drover agent keywords | grep -q allow_setuid; then
    found=$(find -H "$@" -type f -perm /6000 2>/dev/null | sort -u | head -n 5)
    if [ -n "$found" ]; then
        printf '%s\n' "The new Drover syncs no setuid or setgid files, such as:" "$found"
        echo "Run chmod ug-s on them. Folders can keep their setgid bit."
        exit 1
    fi
fi
