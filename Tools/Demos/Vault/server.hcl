# The demo's server. FOLDER is replaced by a folder of the run.
disable_mlock = true
storage "file" { path = "FOLDER/data" }
listener "tcp" {
  address       = "127.0.0.1:17820"
  tls_cert_file = "FOLDER/server.crt"
  tls_key_file  = "FOLDER/server.key"
}
