install -d -m 700 {{.SavedFolder}}
if [ ! -e {{.SavedFolder}}/settings.tar ]; then
    tar -C / -cf {{.SavedFolder}}/settings.new {{.SettingsFolders}}
    mv {{.SavedFolder}}/settings.new {{.SavedFolder}}/settings.tar
fi
