package ctl

import (
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"syscall"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/ctl/client"
	"github.com/supvisors/supvisors/rpc"
)

// This file has the advice for a client that cannot reach its daemon or cannot log in.

// A hintedError is an error in the options whose text is Supervisor's. Only a terminal gets the hint, which may be "".
type hintedError struct {
	error
	hint string
}

// optionsHint returns the next step after an error of readOptions, or "".
func optionsHint(err error, errOut io.Writer) string {
	if hinted, ok := errors.AsType[hintedError](err); ok && isTerminal(errOut) {
		return hinted.hint
	}
	return flagHint(err)
}

// missingServerHint returns a hint if a configuration file does not say where its daemon listens, and otherwise "".
func missingServerHint(path string) string {
	doc, err := ini.LoadOne(path, func(string) bool { return true })
	if err != nil {
		return ""
	}
	for _, section := range doc.Sections() {
		if section == "supervisorctl" || strings.Contains(section, "_http_server") {
			return ""
		}
	}
	switch {
	case !doc.Has("supervisord"):
		return path + " has no [supervisord]. Give -c the main file of the daemon, which has [unix_http_server]."
	case doc.Has("include"):
		return "Add [unix_http_server] with file=%(here)s/supervisor.sock to " + path + ", and restart the daemon. " +
			"If an included file has that section, add [supervisorctl] with its serverurl instead."
	}
	return "Add [unix_http_server] with file=%(here)s/supervisor.sock to " + path + ", and restart the daemon."
}

// urlHint returns the correction for an invalid server URL. It does not repeat a URL that may have a password.
func urlHint(text string) string {
	const forms = "Write the URL as http://HOST:PORT, https://HOST:PORT or unix:///PATH."
	host, port, hasPort := strings.Cut(text, ":")
	isNumber := func(text string) bool {
		_, err := strconv.ParseUint(text, 10, 16)
		return err == nil
	}
	looksLikePath := strings.Contains(text, "/") || strings.HasSuffix(text, ".sock")
	switch {
	case strings.Contains(text, "@"):
		return forms
	case !hasPort && looksLikePath:
		return "Add unix:// before the path of a socket: unix://" + text
	case host != "" && isNumber(port):
		return "Add http:// before the address: http://" + text
	}
	return forms
}

// connectionHint returns the next step if an error means that the server's URL or login is wrong, and otherwise "".
func (c *control) connectionHint(err error) string {
	if err == nil || c.cluster() != nil {
		return ""
	}
	const checkPort = "compare the URL with port= in its [inet_http_server]."
	_, isUnknownHost := errors.AsType[*net.DNSError](err)
	_, lacksTLS := errors.AsType[tls.RecordHeaderError](err)
	_, isUnsent := errors.AsType[pyError](err)
	slow, isNetwork := errors.AsType[net.Error](err)
	isUnanswered := isNetwork && slow.Timeout() && dialError(err) == nil
	switch {
	case isUnsent && c.endpoint().CheckURL() != nil:
		return urlHint(c.serverURL)
	case isUnauthorized(err):
		return c.loginHint()
	case isUnknownHost:
		return "The host name cannot be resolved. Check its spelling, or use the IP address."
	case lacksTLS, errors.Is(err, http.ErrSchemeMismatch):
		return "This port does not use TLS. Write http:// instead of https://."
	case isUnanswered && client.IsHTTPS(c.serverURL):
		return "The server does not respond. If its port has no TLS, write http:// instead of https://."
	case isForeignServer(err):
		return "The server does not respond like the daemon. Check the scheme and the path, and " + checkPort
	case dialError(err) == nil, errors.Is(err, syscall.EACCES):
		return ""
	case c.isOnSocket():
		return "No daemon listens on this socket. " +
			"Start the daemon, or compare the path with file= in its [unix_http_server]."
	case isConnectionRefused(err):
		return "No daemon listens on this port. Start the daemon, or " + checkPort
	}
	return "The daemon's host does not respond. Check the firewall, and " + checkPort
}

// addressOriginHint says where the address comes from if the user has named neither a server nor a file.
func (c *control) addressOriginHint() string {
	if c.configPath == "" {
		return "This is the default address, because no configuration file was found. Name the daemon's file with -c FILE."
	}
	return "The address comes from " + c.configPath + ". If the daemon runs, check serverurl in that file, " +
		"or name the daemon's file with -c FILE."
}

// isForeignServer reports whether a request has failed as it does on the port of another service.
func isForeignServer(err error) bool {
	status, ok := errors.AsType[*rpc.StatusError](err)
	refusesMethod := ok && status.Code == http.StatusMethodNotAllowed
	return isMissingRoute(err) || refusesMethod
}

// loginHint returns the next step after the server has refused a request for its login.
func (c *control) loginHint() string {
	section := "[inet_http_server]"
	if c.isOnSocket() {
		section = "[unix_http_server]"
	}
	address, err := url.Parse(c.serverURL)
	hasLoginInURL := err == nil && address.User != nil
	if c.username != "" || hasLoginInURL {
		return "The user name or the password is wrong. Compare them with " + section + " or [user:NAME] of the daemon."
	}
	return "Log in with -u USER -p PASSWORD or with --token-file FILE, or set username and password in [supervisorctl]."
}
