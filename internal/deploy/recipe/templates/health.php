<?php // The directors check this page. It shows that PHP runs, and needs no database.
if (file_exists(__DIR__ . '/behind')) { // this server has missed a release
    http_response_code(503);
}
?>
{{.Self.Name}}
