package rest

import (
	"net/http"
	"slices"
)

// CORS wraps h so that web pages from the given origins may call it, as the Fetch standard defines. The wrapper
// answers preflight requests itself, because they carry no credentials, and lets those pages read all
// responses, including errors. Origins are written as browsers send them, such as https://ops.example.com.
func CORS(origins []string, h http.Handler) http.Handler {
	if len(origins) == 0 {
		return h
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		header := w.Header()
		header.Add("Vary", "Origin")
		origin := r.Header.Get("Origin")
		if !slices.Contains(origins, origin) {
			h.ServeHTTP(w, r)
			return
		}
		header.Set("Access-Control-Allow-Origin", origin)
		header.Set("Access-Control-Allow-Credentials", "true")
		method := r.Header.Get("Access-Control-Request-Method")
		if r.Method != http.MethodOptions || method == "" {
			header.Set("Access-Control-Expose-Headers", "Allow, Location, "+headerFault)
			h.ServeHTTP(w, r)
			return
		}
		header.Set("Access-Control-Allow-Methods", method)
		if headers := r.Header.Get("Access-Control-Request-Headers"); headers != "" {
			header.Set("Access-Control-Allow-Headers", headers)
		}
		header.Set("Access-Control-Max-Age", "600")
		header.Add("Vary", "Access-Control-Request-Method, Access-Control-Request-Headers")
		w.WriteHeader(http.StatusNoContent)
	})
}
