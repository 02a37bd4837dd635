package ops

// Domain describes one entry of a program's domain option.
type Domain struct {
	URL string `xmlrpc:"url"`
	// Expires is the Unix time at which the certificate expires, or 0.
	Expires int64 `xmlrpc:"expires"`
	// Problem says why the certificate is missing or about to expire. It is normally empty.
	Problem string `xmlrpc:"problem"`
}

// AppDomains is the result of ops.await_certificates.
type AppDomains struct {
	Domains []Domain `xmlrpc:"domains"`
	// Terms is the URL of the authority's terms, if the app's last deploy has made the cluster accept them.
	Terms string `xmlrpc:"terms"`
}
