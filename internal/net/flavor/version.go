// Package flavor tells MariaDB from MySQL, and compares their versions.
package flavor

import (
	"fmt"
	"strings"
)

// A Flavor is a kind of database server. Its value is the name to print.
type Flavor string

// The flavors. Percona Server counts as MySQL.
const (
	MariaDB Flavor = "MariaDB"
	MySQL   Flavor = "MySQL"
)

// A Version is a server's flavor and release.
type Version struct {
	Flavor              Flavor
	Major, Minor, Patch int
}

// Parse reads @@version, or the version in a server's greeting.
func Parse(text string) (Version, error) {
	v := Version{Flavor: MySQL}
	numbers := text
	if strings.Contains(text, "MariaDB") {
		v.Flavor = MariaDB
		numbers = strings.TrimPrefix(text, "5.5.5-") // the prefix is in the greeting of MariaDB 10
	}

	if _, err := fmt.Sscanf(numbers, "%d.%d.%d", &v.Major, &v.Minor, &v.Patch); err != nil {
		return Version{}, fmt.Errorf("%q is not a version of MariaDB or MySQL", text)
	}

	return v, nil
}

// String returns text such as "MySQL 8.4.2".
func (v Version) String() string {
	return fmt.Sprintf("%s %d.%d.%d", v.Flavor, v.Major, v.Minor, v.Patch)
}

// Series returns text such as "8.4".
func (v Version) Series() string { return fmt.Sprintf("%d.%d", v.Major, v.Minor) }

// AtLeast reports whether v is the given release of its flavor, or a later one.
func (v Version) AtLeast(major, minor, patch int) bool {
	if v.Major != major {
		return v.Major > major
	}
	if v.Minor != minor {
		return v.Minor > minor
	}

	return v.Patch >= patch
}

// CheckMySQL returns an error for a MySQL that Drover does not support, and nil for any MariaDB.
// MySQL 8.0.26 introduced the names with "source" and "replica", which are the only ones in 8.4.
func (v Version) CheckMySQL() error {
	supported := v.Series() == "8.4" || v.Series() == "8.0" && v.Patch >= 26
	if v.Flavor != MySQL || supported {
		return nil
	}
	return fmt.Errorf("this is %s: Drover needs MySQL 8.0 (8.0.26 or later) or 8.4", v)
}
