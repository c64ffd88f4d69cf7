package model

// Files serves a local folder.
type Files struct {
	Root     string
	Index    []string // file names to try for a folder; none means index.html
	Fallback string   // path below Root that is served in place of a missing file; empty means 404
	// DefaultType is the media type of a file whose extension is unknown. Empty means application/octet-stream.
	DefaultType string
	// OuterLinks lets symbolic links lead out of Root. Links that stay below it are always followed.
	OuterLinks bool
	// RerouteIndex looks the rules up again with the path of a folder's index file, as nginx does, instead of sending it.
	RerouteIndex bool
}

var defaultIndex = []string{"index.html"}

// IndexNames returns Index, or its default.
func (f *Files) IndexNames() []string {
	if len(f.Index) == 0 {
		return defaultIndex
	}
	return f.Index
}

// FastCGI says which script a request runs on a pool whose Protocol is FCGI.
type FastCGI struct {
	Root  string // the document root; empty means that of the Files in force
	Index string // the script for a path that ends in a slash
	// Split is a regular expression for the decoded path. Its first two groups are the script's name and PATH_INFO.
	// Empty means that the script's name ends at the first .php.
	Split string
	// Params are sent besides or instead of the usual ones of RFC 3875.
	Params []Param
}

// A Param is a variable that a FastCGI server gets.
type Param struct {
	Name     string
	Value    Template
	NotEmpty bool // it is left out if its value is empty
}
