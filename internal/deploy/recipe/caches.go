package recipe

import (
	"fmt"
	"strings"
)

// compiledCaches are the folders into which frameworks compile their code, with the program that shows the framework.
var compiledCaches = []struct{ folder, program string }{
	{"bootstrap/cache", "artisan"}, // Laravel
	{"var/cache", "bin/console"},   // Symfony
}

// checkBuild refuses a build that would compile the new code into a cache which the live release shares. Visitors would get
// that code before its trial, and no rollback would take it back.
func (a app) checkBuild(folder Folder) error {
	if a.Build == "" {
		return nil
	}

	for _, cache := range compiledCaches {
		for _, shared := range a.Shared() {
			if strings.HasPrefix(cache.folder+"/", shared+"/") && folder.Has(cache.program) {
				return fmt.Errorf("build would change the live release's %s, because %s is writable:\n"+
					"make only the folders writable that have the app's data", cache.folder, shared)
			}
		}
	}

	return nil
}
