# Lists the files of $shared that the release $live serves, apart from the paths that match find's tests in the
# arguments. Each name ends with NUL.
: "${shared?}" "${live?}"

cd "$shared"

# shellcheck disable=SC2185 # -files0-from has the paths
if [ -d "$live" ] && [ ! -L "$live" ]; then
    find "$live/" -lname "$shared/*" ! -xtype l -printf './%P\0'
else
    printf '.\0'
fi | find -files0-from - -ignore_readdir_race \( "$@" \) -prune -o ! -type d -print0
