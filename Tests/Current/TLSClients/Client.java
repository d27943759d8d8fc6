import java.io.FileInputStream;
import java.net.URI;
import java.net.http.*;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import javax.net.ssl.*;

/** Prints the page at a URL, and trusts only the roots in $SSL_CERT_FILE. */
public class Client {
    public static void main(String[] words) throws Exception {
        var roots = KeyStore.getInstance("PKCS12");
        roots.load(null, null);
        var file = new FileInputStream(System.getenv("SSL_CERT_FILE"));
        for (var root : CertificateFactory.getInstance("X.509").generateCertificates(file)) {
            roots.setCertificateEntry("root" + roots.size(), root);
        }
        var trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(roots);
        var context = SSLContext.getInstance("TLS");
        context.init(null, trust.getTrustManagers(), null);
        var client = HttpClient.newBuilder().sslContext(context).build();
        var request = HttpRequest.newBuilder(URI.create(words[0])).build();
        System.out.println(client.send(request, HttpResponse.BodyHandlers.ofString()).body());
    }
}
