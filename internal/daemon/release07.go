package daemon

// optionsFor07 is the output of a successful "check --upgrade". Release 0.7 does not hand over to a binary that fails
// to name an option which its configuration or its apps use.
const optionsFor07 = "tokens_only\n[proxy_login]\ndomain\nstatic\nwildcard\n"
