# link_public links the document root of the code in app. Frameworks keep all but their folder public out of it.
link_public() {
    if [ -f app/public/index.php ]; then
        ln -sfn app/public public
    else
        ln -sfn app public
    fi
}
