# All that the cluster may do in Vault.
path "secret/data/shop" { capabilities = ["read"] }
path "database/creds/shop" { capabilities = ["read"] }
path "sys/leases/revoke" {
  capabilities       = ["update"]
  allowed_parameters = { lease_id = ["database/creds/shop/*"], sync = [] }
}
