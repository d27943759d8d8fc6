// The successor of CURLOPT_PROTOCOLS is newer than the libraries of some hosts.
#define CURL_DISABLE_DEPRECATION
#include <curl/curl.h>

// Swift can't call the variadic functions itself.
static inline CURLcode cc_set_number(CURL *handle, CURLoption option, long number) {
    return curl_easy_setopt(handle, option, number);
}

static inline CURLcode cc_set_pointer(CURL *handle, CURLoption option, const void *pointer) {
    return curl_easy_setopt(handle, option, pointer);
}

static inline CURLcode cc_set_text(CURL *handle, CURLoption option, const char *text) {
    return curl_easy_setopt(handle, option, text);
}

static inline CURLcode cc_set_receiver(CURL *handle, CURLoption option, curl_write_callback receiver) {
    return curl_easy_setopt(handle, option, receiver);
}

static inline CURLcode cc_set_opener(CURL *handle, curl_opensocket_callback opener) {
    return curl_easy_setopt(handle, CURLOPT_OPENSOCKETFUNCTION, opener);
}

static inline const char *cc_peer_address(CURL *handle) {
    char *address = NULL;
    curl_easy_getinfo(handle, CURLINFO_PRIMARY_IP, &address);
    return address;
}

// The address is longer than the type of its field.
static inline const void *cc_address_bytes(const struct curl_sockaddr *address) { return &address->addr; }

static inline const char *cc_version(void) { return curl_version_info(CURLVERSION_FIRST)->version; }

// Swift does not import these macros.
static const long cc_http = CURLPROTO_HTTP, cc_https = CURLPROTO_HTTPS, cc_bearer = CURLAUTH_BEARER;
