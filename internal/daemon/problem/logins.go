package problem

import "github.com/drover-lvs/drover/internal/daemon/status"

// The codes of the directory that checks the console's logins.
const (
	DirectoryDown       status.Code = "directory_down"
	DirectoryServerDown status.Code = "directory_server_down"
	DirectorySettings   status.Code = "directory_settings"
)

const (
	checkLogin        = `run "drover console check-login" on $director`
	checkLoginChinese = `请在 $director 上运行 "drover console check-login"`
)

var loginDirectories = []Kind{{
	DirectoryDown, status.Warning, AnyDirector,
	Text{"Only local users can log in to the console", "it can't use any server of its directory ($servers)", checkLogin},
	Text{"只有本地用户能登录控制台", "目录服务器全部不可用（$servers）", checkLoginChinese},
}, {
	DirectoryServerDown, status.Warning, AnyDirector,
	Text{"The console can't use the directory server $servers", "logins depend on the other servers", checkLogin},
	Text{"控制台无法使用目录服务器 $servers", "登录只能依靠其余的服务器", checkLoginChinese},
}, {
	DirectorySettings, status.Warning, AnyDirector,
	Text{"Logins to the console by directory may fail", "logins.conf, one of its groups or the keytab is faulty", checkLogin},
	Text{"通过目录登录控制台可能失败", "logins.conf、其中的某个组或 keytab 有误", checkLoginChinese},
}}
