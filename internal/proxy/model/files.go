package model

// Files serves a local folder.
type Files struct {
	Root     string
	Index    []string // file names to try for a folder; none means index.html
	Fallback string   // path below Root that is served in place of a missing file; empty means 404
	// DefaultType is the media type of a file whose extension is unknown. Empty means application/octet-stream.
	DefaultType string
	Types       []MediaType // come before the system's table
	// OuterLinks lets symbolic links lead out of Root. Links that stay below it are always followed.
	OuterLinks bool
	// RerouteIndex looks the rules up again with the path of a folder's index file, as nginx does,
	// instead of sending it.
	RerouteIndex bool
	// A folder without an index file is rerouted to NoIndex, or with Listing shows its entries.
	NoIndex Template
	Listing bool
	// PHP is a FastCGI pool that runs the .php files in Root, also as the index or the fallback.
	PHP     string
	Uploads []string // names of folders, at any depth, in which PHP runs nothing; none means the default
}

// A MediaType is the type of the files with some extensions, which are in lower case and without a dot.
type MediaType struct {
	Type       string
	Extensions []string
}

var (
	defaultIndex    = []string{"index.html"}
	defaultPHPIndex = []string{"index.php", "index.html"}
	defaultUploads  = []string{"upload", "uploads", "files", "storage"}
)

// IndexNames returns Index, or its default.
func (f *Files) IndexNames() []string {
	switch {
	case len(f.Index) > 0:
		return f.Index
	case f.PHP != "":
		return defaultPHPIndex
	}

	return defaultIndex
}

// UploadNames returns Uploads, or its default.
func (f *Files) UploadNames() []string {
	if len(f.Uploads) == 0 {
		return defaultUploads
	}
	return f.Uploads
}

// FastCGI says which script a request runs on a pool whose Protocol is FCGI.
type FastCGI struct {
	Root  string // the document root; empty means the root of the site's Files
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
