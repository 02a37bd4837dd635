// Package acceptencoding parses the Accept-Encoding header of HTTP requests.
package acceptencoding
