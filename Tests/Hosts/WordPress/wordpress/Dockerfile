FROM scratch
ENV PATH=/usr/sbin:/usr/bin:/sbin:/bin
EXPOSE 80
VOLUME /var/www/html
# As in the usual image: at this signal, Apache finishes its requests before it exits.
STOPSIGNAL SIGWINCH
CMD ["/start"]
COPY . /
