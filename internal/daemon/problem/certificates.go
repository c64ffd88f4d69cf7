package problem

import "github.com/drover-lvs/drover/internal/daemon/status"

// The codes of the problems with the proxy's certificates.
const (
	ProxyCertificateExpired  status.Code = "proxy_certificate_expired"
	ProxyCertificateEarly    status.Code = "proxy_certificate_not_yet_valid"
	ProxyCertificateMissing  status.Code = "proxy_certificate_missing"
	ProxyCertificateEnding   status.Code = "proxy_certificate_ending"
	ProxyCertificateOverdue  status.Code = "proxy_certificate_overdue"
	ProxyRenewalFails        status.Code = "proxy_renewal_fails"
	ProxyCertificateUnusable status.Code = "proxy_certificate_unusable"
	ProxyCertificateExpiring status.Code = "proxy_certificate_expiring"
	ProxyCertificatePending  status.Code = "proxy_certificate_pending"
	ProxyCertificateUnsaved  status.Code = "proxy_certificate_unsaved"
	ProxyChainBroken         status.Code = "proxy_chain_broken"
	ProxyNameUncovered       status.Code = "proxy_name_uncovered"
	ProxyPeerFails           status.Code = "proxy_peer_fails"
)

const (
	renewIt          = `renew it; run "drover proxy certificates" on $machine for details`
	renewItChinese   = `请续期；详情请在 $machine 上运行 "drover proxy certificates"`
	thenRetry        = `correct that, then run "drover proxy reload" on $machine, or wait until $retry`
	thenRetryChinese = `请改正后在 $machine 上运行 "drover proxy reload"，或等待 $retry 自动重试`
)

var proxyCertificates = []Kind{
	{
		ProxyCertificateExpired, status.Critical, Here,
		Text{"The certificate $name expired on $date", "browsers refuse it", renewIt},
		Text{"证书 $name 已于 $date 过期", "浏览器会拒绝它", renewItChinese},
	},
	{
		ProxyCertificateEarly, status.Critical, Here,
		Text{"The certificate $name is valid only from $date", "browsers refuse it until then", "check the clock of $machine, or use another certificate"},
		Text{"证书 $name 要到 $date 才生效", "在此之前浏览器会拒绝它", "请检查 $machine 的时钟，或换一张证书"},
	},
	{
		ProxyCertificateMissing, status.Critical, Here,
		Text{"The proxy can't get a certificate for $name", "$reason", thenRetry},
		Text{"代理无法为 $name 申请证书", "$reason", thenRetryChinese},
	},
	{
		ProxyCertificateEnding, status.Critical, Here,
		Text{"The certificate $name is about to expire", "it is valid until $date", renewIt},
		Text{"证书 $name 马上就要过期", "有效期至 $date", renewItChinese},
	},
	{
		ProxyCertificateOverdue, status.Critical, Here,
		Text{"The certificate $name may be revoked", "its authority wants it replaced, and the order has failed", renewIt},
		Text{"证书 $name 可能已被吊销", "CA 要求更换该证书，但申请新证书失败", renewItChinese},
	},
	{
		ProxyRenewalFails, status.Warning, Here,
		Text{"The proxy can't renew the certificate $name", "$reason", thenRetry},
		Text{"代理无法为证书 $name 续期", "$reason", thenRetryChinese},
	},
	{
		ProxyCertificateUnusable, status.Warning, Here,
		Text{"The proxy can't use the changed $name, and serves the old certificate", "$reason", "correct the files on $machine before the proxy restarts"},
		Text{"代理无法使用更新后的 $name，仍在使用旧证书", "$reason", "请在代理重启之前改正 $machine 上的文件"},
	},
	{
		ProxyCertificateExpiring, status.Warning, Here,
		Text{"The certificate $name expires soon", "it is valid until $date", renewIt},
		Text{"证书 $name 即将过期", "有效期至 $date", renewItChinese},
	},
	{
		ProxyCertificatePending, status.Warning, Here,
		Text{"$name has no certificate yet", "HTTPS fails until its order is done", `wait a minute, then run "drover proxy certificates" on $machine`},
		Text{"$name 还没有证书", "申请完成之前 HTTPS 不可用", `请稍等一分钟，再在 $machine 上运行 "drover proxy certificates"`},
	},
	{
		ProxyCertificateUnsaved, status.Warning, Here,
		Text{"The proxy can't store the certificate $name", "$reason", "make its state folder on $machine writable, or a restart loses the certificate"},
		Text{"代理无法保存证书 $name", "$reason", "请确保 $machine 上的状态目录可写，否则重启后证书会丢失"},
	},
	{
		ProxyChainBroken, status.Warning, Here,
		Text{"Clients may refuse the certificate $name", "$reason", "put the authority's full chain into that file on $machine"},
		Text{"客户端可能拒绝证书 $name", "$reason", "请在 $machine 上把 CA 提供的完整证书链写入该文件"},
	},
	{
		ProxyNameUncovered, status.Warning, Here,
		Text{"No certificate has the name $name", "browsers refuse HTTPS for it", "give the site at $site a certificate with this name"},
		Text{"没有证书包含域名 $name", "浏览器会拒绝它的 HTTPS 连接", "请为 $site 处的站点配置包含该域名的证书"},
	},
	{
		ProxyPeerFails, status.Warning, Here,
		Text{"The proxy can't share certificates with $peer", "$reason", "check that its proxy runs, with the same key and acme block as on $machine"},
		Text{"代理无法与 $peer 同步证书", "$reason", "请确认对方的代理正在运行，且密钥和 acme 配置与 $machine 相同"},
	},
}
