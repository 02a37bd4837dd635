# The rules by which Redocly validates the API documents. Its parser also rejects duplicate keys.
telemetry: "off"
extends: [spec]
rules:
  no-enum-type-mismatch: error
  no-identical-paths: error
  no-invalid-media-type-examples: error
  no-invalid-parameter-examples: error
  no-required-schema-properties-undefined: error
  no-unresolved-refs: error
  operation-operationId-unique: error
  operation-parameters-unique: error
  path-parameters-defined: error
