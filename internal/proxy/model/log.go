package model

// An AccessLog says where requests are logged.
type AccessLog struct {
	Path string // empty for no log, "-" for standard output
	JSON bool   // instead of the combined format; with a Format, its values are escaped for JSON strings
	// Format replaces the combined format. It may use LogVariables besides Variables.
	Format Template
}

// LogVariables are the names that only the Format of an AccessLog may use.
//
// The times say when the request ended. bytes_in and bytes_out count bodies. A duration is in seconds with three
// decimals, or in whole milliseconds, and begins with the request; server_s and server_ms begin when there is a
// connection to the server.
var LogVariables = []string{
	"time_local", "time_iso", "time_unix", "request_line", "status", "bytes_in", "bytes_out",
	"total_s", "connect_s", "first_byte_s", "server_s", "total_ms", "connect_ms", "first_byte_ms", "server_ms",
	"site", "pool", "server_status", "retries", "tls_protocol", "tls_cipher", "error",
}
