# Moves an app's $code from its $tree to the folder $saved. The next run then uploads the corrected folder.
: "${tree?}" "${home?}" "${code?}" "${saved?}"

rm -f "$home/public"
[ -e "$code" ] || exit 0

install -d -m 700 "$saved"
mv --backup=numbered -T "$code" "$saved/$tree"
drover files sync "$tree" || { drover files confirm "$tree" && drover files sync "$tree"; }
