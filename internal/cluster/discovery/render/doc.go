// Package render parses the source files of [template:x] sections, and renders them with the endpoints of services.
//
// Start reading at Load and Template.Text. limits.go bounds the time and memory that a template may use.
package render
