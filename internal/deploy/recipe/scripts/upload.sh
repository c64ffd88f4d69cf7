# Unpacks the owner's folder from standard input into an app's $home. It needs link-public.sh.
: "${home?}"

new=$home.upload
rm -rf "$new"
mkdir -p "$new/app"
cd "$new"

tar -C app -xz --no-same-owner --no-same-permissions
link_public
chown -hR www-data: app public

mv --backup=numbered app public "$home"
rmdir "$new"
