# Stores the folders in the arguments in the folder $saved, as they were before deploy's first change.
: "${saved?}"

install -d -m 700 "$saved"
if [ ! -e "$saved/settings.tar" ]; then
    tar -C / -cf "$saved/settings.new" "$@"
    mv "$saved/settings.new" "$saved/settings.tar"
fi
