# Prints as JSON where the writable $path exists: in $upload, in the $shared tree, and in the current release of $tree.
: "${path?}" "${upload?}" "${shared?}" "${tree?}"

is() { if test "$@"; then echo true; else echo false; fi; }

cd -P "$upload"
parent=$(dirname "app/$path")
live=$(realpath -e "$tree/current/app/$path" 2>/dev/null || true)

cat <<END
{
    "BehindLink": $(is "$(realpath -m "$parent")" != "$PWD/$parent"),
    "InUpload": $(is -e "app/$path"),
    "IsFolder": $(is -d "app/$path"),
    "InShared": $(is -e "$shared/$path"),
    "InRelease": $(is "${live#"$(realpath "$tree")"/}" != "$live")
}
END
