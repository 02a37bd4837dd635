package dashboard

import (
	"net/http"
	"strings"
)

// signedOut is the name of a cookie that distinguishes the sign-out request from the next sign-in on the same
// URL.
const signedOut = "supvisors_signed_out"

// serveSignOut responds with 401, which makes the browser discard its Basic credentials and prompt for new
// ones. After the next sign-in, it redirects to the start page.
func (d *Dashboard) serveSignOut(w http.ResponseWriter, r *http.Request) {
	cookie := http.Cookie{Name: signedOut, Value: "1", MaxAge: 60, HttpOnly: true, SameSite: http.SameSiteStrictMode}
	if _, err := r.Cookie(signedOut); err == nil {
		cookie.MaxAge = -1
		http.SetCookie(w, &cookie)
		w.Header().Set("Location", "../") // relative, because a proxy may add a path prefix
		w.WriteHeader(http.StatusFound)
		return
	}
	http.SetCookie(w, &cookie)
	h := w.Header()
	h.Set("WWW-Authenticate", `Basic realm="default"`)
	h.Set("Content-Type", "text/html; charset=utf-8")
	h.Set("Cache-Control", "no-store")
	w.WriteHeader(http.StatusUnauthorized)
	// The write fails only if the client has disconnected.
	w.Write([]byte("<!DOCTYPE html>\n<html lang=\"en\"><title>Signed out</title>" +
		"<h1>You are signed out</h1><p><a href=\"../\">Sign in</a></p></html>\n"))
}

// describeUser returns the name of the logged-in user and a description of the user's role and programs. Both
// are empty for an anonymous user.
func describeUser(r *http.Request) (name, may string) {
	user := accessFilterOf(r)
	if r.Header.Get("Authorization") == "" || user.User == "" {
		return "", ""
	}
	may = user.Role
	if may == "" {
		may = "admin"
	}
	if !user.isUnrestricted() {
		may += " of " + strings.ReplaceAll(user.Programs, ",", ", ")
	}
	return user.User, may
}
