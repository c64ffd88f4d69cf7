<?php // The directors check this page. It shows that PHP runs, and needs no database.
{{- if .CanRelease}}
if (!extension_loaded('mysqli') || file_exists(__DIR__ . '/behind')) { // behind: it has missed a release
    http_response_code(503);
}
{{- end}}
?>
{{.Self.Name}}
