FROM scratch
ENV PATH=/usr/sbin:/usr/bin:/sbin:/bin
EXPOSE 3306
VOLUME /var/lib/mysql
CMD ["/start"]
COPY . /
